#!/bin/bash
# A deploy on three nodes is withdrawn while the previous version cannot start. After the first failure, the other replicas keep serving.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
for v in v1 v2; do
	app $v <<X
[app:shop]
[program:web]
command=sh -c "test ! -e $d/flags/$v && exec ./bin/web"
replicas=3
startretries=0
ready_check=log:ready
X
done
# This program lets v2 fail on the last node, after the web replicas of all nodes have changed.
printf '%s\n' '[program:late]' "command=sh -c \"until test -e $d/flags/fail; do sleep 0.2; done\"" nodes=n3 \
	'ready_check=log:never' ready_timeout=200 depends_on=web >>"$d/v2/supvisors.conf"
bare
must 0 ship 1 v1 --soak 0
touch "$d/flags/v1"
ship 1 v2 --soak 0 >deploy.out 2>&1 &
deploy=$!
await "v2 does not run" told 1 'all(r["state"] == "RUNNING" and r["version"] == 2 for r in web["replicas"])'
touch "$d/flags/fail"
wait $deploy && wrong "the deploy ended with 0"
now "the return has stopped more than one replica" runs web 2 v2

rm "$d/flags/v1"
sv 1 start shop:web >start.out 2>&1 # This only saves the wait for the next retry.
await "replicas keep the withdrawn version" runs web 3 v1
right "two replicas kept serving, and were replaced later"
