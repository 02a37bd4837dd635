#!/bin/bash
# On a terminal, apps names the nodes of a program's replicas, so that a user can see a failover.
. "$(dirname "$0")/../lib.bash"
port=29920 nodes=2
for n in 1 2; do node $n <<<$'[program:worker]\ncommand=sleep 1000\nreplicas=2'; done
cluster
names_both() {
	said=$(NO_COLOR=1 on_terminal "$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" apps)
	grep -q '2/2 .* on n1 and n2' <<<"$said"
}
soon names_both || wrong "apps does not name both nodes: $said"
right "apps names both nodes"
