#!/bin/bash
# A shop has a replica on each of three nodes. A version with a good front page fails every order, and the orders begin
# only in the last soak. No node sees five failures, but all nodes count together, so the version is rolled back.
# needs: root curl ip ss unshare
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=3
for code in v1 v2; do version $code '' replicas=3 max_per_node=1; done
sed -i "s|if page == 'hold': wait(key)|if page == 'order': return self.answer(500)|" "$d/v2/bin/web"
gates
form
launch v1
behind sv 1 deploy "$d/v2" --soak 4
await "the new version does not reach all nodes" runs web 3 v2
for turn in $(seq 200); do
	ask $((turn % 3 + 1)) /order -d x
	sleep 1
done >"$d/orders" &
joined '0|1'
grep -q 'v2 n. 500' "$d/orders" || untried "the deploy has ended before the first order"
grep -q 'requests on all nodes.*failed again in a second look' <<<"$said" || wrong "the nodes do not count together: $said"
await "the old version is not back" runs web 3 v1
right "the failures of three nodes roll the version back"
