#!/bin/bash
# A version whose front page takes five redirects passes. One that forces www, which redirect_from sends back, fails.
# needs: root curl ip ss unshare
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
# redirect CODE CONDITION TARGET: a version that redirects as these Python expressions say.
redirect() {
	version "$1" '' ready_timeout=10 redirect_from=www.example.test
	sed -i "s|if page == 'hold': wait(key)|if $2: return self.head(301, 'Location: ' + $3, 'Content-Length: 0')|" "$d/$1/bin/web"
}
version v1
redirect chain 'len(page) < 5' "self.path + 'x'"
redirect loop True "'http://www.example.test/'"
gates
form
launch v1
must 0 ship 1 chain
ends_with 1 'a redirect that never ends' ship 1 loop
expect "the old version" 'chain n1 200' ask 1 / -L
right "only the redirect that never ends fails a deploy"
