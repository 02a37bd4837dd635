#!/bin/bash
# A forced rollback whose replicas fail is not undone, and a second one goes further back.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
for v in v1 v2 v3; do
	app $v <<X
[app:shop]
[program:web]
command=sh -c "test ! -e $d/flags/$v && exec ./bin/web"
replicas=2
startretries=0
X
done
bare
for v in v1 v2 v3; do must 0 ship 1 $v --soak 0; done
touch "$d/flags/v2"
must 1 sv 1 rollback shop --force
grep -q web_1 <<<"$said" || wrong "rollback does not name the replicas that do not run: $said"
now "the rollback was undone" told 1 'shop["version"] == 2'
must 0 sv 1 rollback shop
now "the second rollback does not bring v1" runs web 2 v1
right "a forced rollback stays, and the next one repairs it"
