#!/bin/bash
# A name that moves to another program is served until that program runs, and never moves to a stopped one.
# needs: root curl ip ss unshare
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
domain=http://www.example.test,http://$shop version v1 '' nodes=n1
domain=http://www.example.test version v2 '' nodes=n1 '[program:store]' "domain=http://$shop" nodes=n2 \
	"command=sh -c 'until test -e $d/flags/go; do sleep 0.1; done; exec ./bin/web'"
gates
form
launch v1
traffic 1 2
behind ship 1 v2
await "the name has lost its route" grep -q 'web_0 v2' "$d/answers"
touch "$d/flags/go"
joined 0
expect "the moved name" 'store_0 v2 n2 200' ask 1 /
must 0 sv 1 stop shop:web
must 1 ship 1 v1
grep -q 'shop:web, which stays stopped' <<<"$said" || wrong "the refusal lacks its reason: $said"
clean "a name that moves"
calm
right "the name was served all the time"
