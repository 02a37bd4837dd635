#!/bin/bash
# A user has stopped a replica and paused two jobs of an application with a step. Restart, in the dashboard and in the
# shell, should run the step and restart the workers, but leave the others alone.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
rules '<application name="shop"><start_sequence>1</start_sequence><programs>
	<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
	<program name="db"><start_sequence>2</start_sequence></program></programs></application>'
members "rules_files=$d/rules.xml" <<X
[group:shop]
programs=migrate,db,worker,purge,report
[program:migrate]
command=$d/probe job=1
autostart=false
autorestart=false
startsecs=0
[program:db]
command=$d/probe
autostart=false
[program:worker]
command=$d/probe
replicas=2
[program:purge]
command=sh -c "echo purge >>$d/ran"
schedule=@every 1s
replicas=1
[program:report]
command=sh -c "echo report >>$d/ran"
schedule=@every 1s
X
form
await "db does not start" named db db
await "the workers do not start" runs worker 2
await "the sequence does not end" sv 1 start shop
must 0 sv 1 stop shop:worker_1 shop:purge
must 0 sv 1 stop_process shop:report
check_restart() {
	seen job migrate && seen begin db && seen begin worker || wrong "$1 has not restarted what was running"
	soon 3 test -s "$d/ran" && wrong "$1 has resumed $(sort -u "$d/ran" | xargs)"
	runs worker 1 || wrong "$1 has started the stopped replica"
	mark
}
: >"$d/ran"
mark

must 0 curl -sf -u ops:case-password -H 'Content-Type: application/json' \
	-d '{"action":"restart_application","target":"shop"}' "http://127.0.0.1:$((port + 1))/ui/api/jobs"
outcome() { get port+1 /ui/api/jobs | grep -oE '"state":"(done|failed)"'; }
await "the job does not end" outcome
[[ $(outcome) == *done* ]] || wrong "the dashboard reports $(get port+1 /ui/api/jobs)"
check_restart "the dashboard"
must 0 sv 1 restart shop
check_restart "the shell"
right "both restarts keep the stops"
