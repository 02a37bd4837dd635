#!/bin/bash
# A small shop gets an order every 3 s. A version with a good front page fails every order, and is rolled back.
# needs: root curl ip ss unshare
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
for code in v1 v2; do version $code '' max_per_node=1; done
sed -i "s|if page == 'hold': wait(key)|if page == 'checkout': return self.answer(500)|" "$d/v2/bin/web"
gates
form
launch v1
expect "the first version takes no order" ' 200' ask 1 '/checkout?[1-5]' -d x
while sleep 3; do ask 1 /checkout -d x; done >/dev/null &
CLIENT_TIMEOUT=150 ends_with 1 'failed again in a second look' sv 1 deploy "$d/v2" --soak 40
await "the old version takes no order" gives 'v1 n1 200' ask 1 /checkout -d x
right "the version that fails every order is rolled back"
