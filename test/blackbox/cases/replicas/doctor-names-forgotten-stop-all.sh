#!/bin/bash
# Before a reboot, the admin runs "stop all" on one host. It lists the jobs and replicas that will stay stopped. After
# the reboot, doctor warns of each, until a user starts it or stops it by name on any node.
# weight: 2
# needs: jq
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
job="command=true
schedule=0 3 29 2 *"
rules '<application name="ledger"><partition_policy>QUORUM</partition_policy></application>'
members "rules_files=$d/rules.xml" <<X
[program:web]
command=$d/probe
replicas=3
[program:backup]
$job
replicas=1
[program:ledger]
$job
[program:rotate]
$job
[program:unwanted]
$job
replicas=1
X
form
await "the case could not be tried: web does not run" on web "n1 n2 n3"
has_jobs() { [ "$(sv 2 status --nodes all | grep -cE '(backup|unwanted).*next run')" -ge 2 ]; }
await "the case could not be tried: the jobs get no schedule" has_jobs
replica=web:$(live web | awk '$2 == "n2" { print $1 }')
must 0 sv 2 stop unwanted
must 0 on_terminal "$SUPERVISORCTL" -c "$d/2/s.conf" stop all
grep -qE "even after a reboot.*: backup[^,]*, ledger[^,]*, rotate, $replica" <<<"$said" || wrong "stop all says: $said"
must 0 sv 3 stop all
must 0 sv 3 start "web:$(sv 3 status | grep -o 'web_[0-9]')"

# warns_of NAMES succeeds if doctor warns of exactly these groups.
warns_of() {
	[ "$(sv 1 doctor -o json | jq -r '[.[] | select(.check == "stopped") | .app] | sort | join(" ")')" = "$1" ]
}
now "doctor warns before the reboot" warns_of ''
must 0 sock 2 shutdown
soon dead "$(daemon 2)" || untried "n2 does not shut down"
boot 2
complete
soon warns_of 'backup ledger rotate web' || wrong "after the reboot, doctor says: $(sv 1 doctor)"

must 0 sv 1 stop backup ledger
must 0 sv 1 start "$replica"
soon warns_of rotate || wrong "after commands on another node, doctor says: $(sv 1 doctor)"
sv 1 stop_process rotate
soon warns_of '' || wrong "after stop_process, doctor says: $(sv 1 doctor)"
right "doctor warns of each forgotten stop until a user decides"
