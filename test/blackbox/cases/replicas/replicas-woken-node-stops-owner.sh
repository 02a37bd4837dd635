#!/bin/bash
# A daemon hangs, and its exclusive replicas move to other nodes. When it wakes up, the copies that hold the leases must keep running.
# It is a race, so the case tries twice. With CONTROL=1 the node has a power cut and starts again.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3 count=12
members $'node_timeout=3\nownership_lease=5' <<X
[group:shop]
programs=db
[program:db]
command=$d/probe
replicas=$count
exclusive=true
X
form
await "the case could not be tried: the replicas do not run" runs db $count
elsewhere() { [ "$(live db | grep -vc " n$n ")" = "$count" ]; }
n="" round=0
while [ $((round++)) -lt 2 ]; do
	await "the case could not be tried: apps is not what runs" honest 1
	m=$(master)
	n=$(other "$m" ${n:+"$n"})
	if [ "$CONTROL" ]; then off "$n"; else kill -STOP "$(daemon "$n")"; fi
	await "the exclusive replicas of n$n do not start elsewhere" elsewhere
	await "the new copies are not RUNNING" honest "$m"
	before=$(live db)
	mark
	if [ "$CONTROL" ]; then boot "$n"; else kill -CONT "$(daemon "$n")"; fi
	complete
	await "apps is not what runs" honest "$n"
	once db
	if [ ! "$CONTROL" ] && [ "$round" = 1 ]; then
		ends_with 0 'lease was lost.*ownership_lease' sv "$n" history -n 1000
		! sv "$n" crashes | grep -q db_ || wrong "a lost lease counts as a crash"
	fi
	kept "$before" || wrong "n$n came back in round $round, and healthy owners were stopped: $(events 'down|begin' | cut -d' ' -f2-4 | paste -sd,)"
done
right "a node came back $((round - 1)) times, and the owners kept running"
