#!/bin/bash
# For a migration, an admin runs "stop all" on every host, and shuts one down. Nothing runs and doctor misses no program,
# until a user starts something on another host. That host then gets the lost replica, but its own stays stopped.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
job="command=$d/probe job
schedule=* * * * * *"
rules '<application name="ledger"><partition_policy>QUORUM</partition_policy></application>'
members "rules_files=$d/rules.xml" <<X
[program:web]
command=$d/probe
replicas=3
[program:shipper]
command=$d/probe each
replicas=all
[program:agent]
command=$d/probe each
[program:backup]
$job
replicas=1
[program:ledger]
$job
X
form
await "the case could not be tried: web does not run" on web "n1 n2 n3"
await "the case could not be tried: shipper does not run" on shipper "n1 n2 n3"
jobs_run() { seen job backup && seen job ledger; }
await "the case could not be tried: the jobs do not run" jobs_run
shut_down() {
	must 0 sock "$1" shutdown
	soon dead "$(daemon "$1")" || untried "n$1 does not shut down"
}
# stays_down PROBLEM ends the case if a program starts or a job runs soon.
stays_down() {
	sleep 2 # A run may have begun before the stop.
	mark
	! soon 8 seen 'begin|job' || wrong "$1: $(events 'begin|job' | paste -sd,)"
}
lost=$(live web | awk '$2 == "n2" { print $1 }')
for n in 1 2 3; do must 0 sv "$n" stop all; done
shut_down 2
stays_down "something runs after the shutdown of n2"
sv 1 doctor | grep -E 'web|backup|ledger' && wrong "doctor complains of a stopped program"

must 0 sv 3 start agent
await "the start on n3 does not let the lost replica move there" on web n3
stays_down "the start on n3 has ended its own stop all"
now "the wrong replica runs" named web "$lost"
right "stop all on every host holds until a user starts something"
