#!/bin/bash
# A small shop gets an order every 2 s, so a soak of 4 s has fewer than five. A version with a good front page fails
# every order, and is rolled back. A restart with a secret that has the same effect halts.
# needs: root curl ip ss unshare
# weight: 5
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1 own=soak=4
for code in v1 v2; do version $code '' max_per_node=1; done
sed -i "s|if page == 'hold': wait(key)|if page == 'order' and (CODE == 'v2' or 'KEY' in env): return self.answer(500)|" "$d"/v[12]/bin/web
gates
form
launch v1
expect "the first version takes no order" ' 200' ask 1 '/order?[1-5]' -d x
while sleep 2; do ask 1 /order -d x; done >/dev/null &
CLIENT_TIMEOUT=150 ends_with 1 'failed again in a second look' sv 1 deploy "$d/v2"
await "the old version takes no order" gives 'v1 n1 200' ask 1 /order -d x
must 0 sv 1 secret set shop KEY <<<mistyped
CLIENT_TIMEOUT=150 ends_with 1 'failed again in a second look' sv 1 restart --rolling shop
right "a few orders that all fail stop a deploy and a restart"
