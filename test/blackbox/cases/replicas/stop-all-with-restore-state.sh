#!/bin/bash
# With restore_state, "stop all" outlasts the daemon: nothing of it fails over or returns until "start all".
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
sed -i '/^\[supervisord\]/a restore_state=true' "$d"/[123]/s.conf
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
must 0 sv 2 stop all
shut_down 2
stays_down "something has failed over"
boot 2
complete
stays_down "something has returned with n2"
must 0 sv 2 start all
await "start all does not start the replica" runs web 3
await "start all does not resume the jobs" jobs_run
right "restore_state keeps stop all"
