#!/bin/bash
# The comparison of the front page fails no version that is as good as its predecessor, no first version and no forced rollback.
# A version that does not serve stays in use, although the site check fails its deploy.
# needs: root curl ip ss unshare
# weight: 7
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
# page CODE EXPRESSION [LINES...]: a version whose front page has the status that the Python expression gives.
page() {
	version "$1" '' "${@:3}"
	sed -i "s|if page == 'hold': wait(key)|if page == '': return self.answer($2)|" "$d/$1/bin/web"
}
says() { grep -q "$1" <<<"$said" || wrong "deploy does not say '$1': $said"; }
page broken 500 ready_timeout=10
page still 500 ready_timeout=10
page closed 403
page login 302
page slow "502 if next(turns) < 8 else 500 if os.path.exists(D + '/flags/outage') else 200"
page outage "500 if os.path.exists(D + '/flags/outage') else 200" ready_timeout=10
gates
form
ends_with 1 'version 1 of shop is in use' ship 1 broken
says "http://$shop gives status 500; see supervisorctl logs shop:web"
ends_with 1 'version 2 of shop is in use' ship 1 still
says 'status 500 (previous version: status 500)'
must 0 ship 1 login
must 0 ship 1 closed
says 'warning: .*status 403 (previous version: status 302)'
must 0 ship 1 slow
says 'no requests'
expect "the slow starter" ' 200' ask 1 /
touch "$d/flags/outage"
ends_with 1 'version 6 of shop is in use' ship 1 outage
must 0 ship 1 login
must 0 sv 1 rollback shop --soak 1 --force
now "the rollback to a failing page was undone" runs web 1 outage
right "no version was rolled back"
