#!/bin/bash
# Two of three nodes have a dead web replica, and one replica is pending. A deploy replaces the dead ones first and
# together, and the second node keeps its serving worker until the canary has soaked.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
for v in v1 v2; do
	app $v <<X
[app:shop]
[program:web]
command=sh -c 'test ! -e $d/flags/broken-$v && exec ./bin/web'
replicas=all
ready_check=log:ready
[program:worker]
command=./bin/web
replicas=3
max_per_node=1
ready_check=log:ready
X
done
bare
must 0 ship 1 v1 --soak 0
must 1 sv 1 scale shop:worker=4
touch "$d/flags/broken-v1"
live web | awk '$2 != "n1" {print $6}' | xargs kill -9
await "the replicas do not count as down" told 1 'any(p["name"] == "web" and p["running"] == 1 for p in shop["programs"])'
runs_on() { [ "$(live "$1" | awk -v code="$2" '$3 == code {print $2}' | sort | xargs)" = "$3" ]; }
sv 1 deploy "$d/v2" --soak 600 >deploy.out 2>&1 &
client=$!
await "the dead replicas are not replaced first" runs_on web v2 "n2 n3"
await "the canary does not soak" grep -q 'n2: .*soak' deploy.out
now "serving replicas have changed beyond the canary" runs_on worker v2 n2
rm "$d/flags/broken-v1"
must 0 sv 1 rollback shop
wait $client
now "the cancelled deploy has not returned" runs_on web v1 "n1 n2 n3"
must 0 ship 1 v2 --soak 0
right "dead replicas go first, and a pending one blocks nothing"
