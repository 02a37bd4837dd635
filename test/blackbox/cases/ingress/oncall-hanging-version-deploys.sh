#!/bin/bash
# A version passes its check, but answers no visitor. They give up after 5 s. Its deploy must fail and roll back.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1
version v2
sed -i "s/if page == 'hold': wait(key)/if page == 'cart': wait('never')/" "$d/v2/bin/web"
gates
form
launch v1
while sleep 0.3; do ask 1 /cart -m 5 >>"$d/visits" & done &
await "version 1 does not serve" grep -q 'v1 n1 200' "$d/visits"
must 1 sv 1 deploy "$d/v2" --soak 20
grep -q 'visitors abandoned' <<<"$said" || wrong "the failure does not name the abandoned requests: $said"
await "version 1 does not serve again" gives 'v1 n1 200' ask 1 /cart
right "the deploy fails, and version 1 serves"
