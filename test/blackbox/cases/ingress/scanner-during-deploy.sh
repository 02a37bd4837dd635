#!/bin/bash
# A scanner gets 501 from the new version just after the last old replica has stopped. The deploy passes after a
# second look, with a warning that names the paths.
# needs: root curl ip ss unshare
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1 '' request_timeout=200
version v2 '' request_timeout=200
gates
form
launch v1
hold 1 old # This request keeps the deploy from reaching its last soak.
behind ship 1 v2
await "the old replica does not stop" stopping shop:web_0
hold 1 new # This request keeps the last soak open.
release old ' 200'
await "the last soak does not begin" grep -q 'to answer the open requests' "$d/behind"
ask 1 '/status/501/{xmlrpc,login,shell,info,admin,setup}.php' -d x >/dev/null
release new ' 200'
joined 0
grep -q 'warning: .*second look.*POST /status/\.\.\.: status 501' <<<"$said" || wrong "no warning names the paths: $said"
expect "the new version does not serve" 'v2 n1 200' ask 1 /
right "the good version is in use"
