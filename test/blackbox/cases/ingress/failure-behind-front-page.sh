#!/bin/bash
# The status of the front page is the same in both versions. The deploy still fails if the page now redirects to an
# error, or if the visitors' other requests now get 400.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
# variant CODE STATEMENT: a version that runs this Python statement for each request.
variant() {
	version "$1" '' ready_timeout=10
	sed -i "s|if page == 'hold': wait(key)|$2|" "$d/$1/bin/web"
}
redirect() { variant "$1" "if page == '': return self.head(302, 'Location: /status/$2', 'Content-Length: 0')"; }
says() { grep -q "$1" <<<"$said" || wrong "deploy does not say '$1': $said"; }
redirect first 500
redirect still 500
redirect login 401
redirect broken 500
variant api "if page == '': return self.answer(400)"
variant refusing "return self.answer(400)"
gates
form
must 1 ship 1 first
says 'gives status 500; see supervisorctl logs'
must 1 ship 1 still
says 'gives status 500; see supervisorctl logs'
must 0 ship 1 login
must 1 ship 1 broken
says 'status 302 and a redirect to /status/500, which gives status 500'
must 0 sv 1 deploy "$d/api" --soak 0
for _ in {1..10}; do expect "the API" ' 200' ask 1 /orders; done
while sleep 0.05; do ask 1 /orders; done >/dev/null &
must 1 sv 1 deploy "$d/refusing" --soak 40
says 'got status 400'
right "both versions were rolled back"
