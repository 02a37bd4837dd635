#!/bin/bash
# An admin runs "stop all" on one host and reboots it, as with Supervisor. The replica and the cluster's jobs fail over,
# and what is tied to the host returns with it. A replica that was stopped by name stays stopped.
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
named=$(live web | awk '$2 == "n3" { print $1 }')
must 0 sv 1 stop "web:$named"
must 0 sv 2 stop all
shut_down 2
mark
has_two() { [ "$(live web | wc -l)" = 2 ]; }
await "the replica does not fail over" has_two
await "the jobs do not fail over" jobs_run
boot 2
complete
await "shipper does not return with its host" on shipper "n1 n2 n3"
await "agent does not return with its host" on agent "n1 n2 n3"

must 0 sv 3 stop all
shut_down 3
boot 3
complete
await "shipper does not return with its host" on shipper "n1 n2 n3"
[ -z "$(live "$named")" ] || wrong "the end of stop all has started a replica that was stopped by name"
once web
right "stop all ends with its daemon"
