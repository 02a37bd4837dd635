#!/bin/bash
# Three nodes that have only join= come back from a power cut, one after the other. Each gets a replica again.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3 joining=1
app v1 <<<$'[app:shop]\n[program:web]\ncommand=./bin/web\nreplicas=3'
bare
must 0 ship 1 v1
off 1 2 3
for n in 1 2 3; do
	boot $n
	await "n$n does not start" eval "sock $n pid >/dev/null 2>&1"
done
await "web does not come back" runs web 3
now "all nodes are up, but the replicas are not spread" spread web "1 1 1"
right "each node has one replica after the restart"
