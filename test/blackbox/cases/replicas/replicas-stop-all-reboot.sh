#!/bin/bash
# The usual maintenance of one host: stop all, reboot, start all. Afterwards all replicas run again.
# CONTROL=1 leaves the reboot out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
members <<<"[program:web]
command=$d/probe
replicas=3"
form
await "the case could not be tried: web does not run" on web "n1 n2 n3"
n=$(other "$(master)")
must 0 sock "$n" stop all
if [ -z "$CONTROL" ]; then
	must 0 sock "$n" shutdown
	soon dead "$(daemon "$n")"
	await "the Master does not notice the shutdown" told "$(other "$n")" "all(r['node'] != 'n$n' for r in apps[0]['programs'][0]['replicas'])"
	boot "$n"
	complete
fi
must 0 sock "$n" start all
await "start all on n$n ended with 0, but its replica stays down, and apps says '$(sv 1 apps | head -n 1)'" runs web 3
once
right "all three replicas run after the maintenance"
