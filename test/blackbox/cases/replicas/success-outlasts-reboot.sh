#!/bin/bash
# Workers wait for the exit of a manual task and of a step, which a user has run. After a restart of the only node, the
# workers must start, and neither the task nor the step may run again.
. "$(dirname "$0")/../lib.bash"
port=44410 nodes=1
rules '<application name="pipe"><programs><program name="migrate"><start_sequence>1</start_sequence>
	<wait_exit>true</wait_exit><step_scope>CLUSTER</step_scope></program></programs></application>'
once=$'autostart=false\nautorestart=false\nstartsecs=0'
node 1 "rules_files=$d/rules.xml" <<X
[group:pipe]
programs=migrate
[program:migrate]
command=sh -c "echo migrate >>$d/log"
$once
[program:seed]
command=sh -c "echo seed >>$d/log"
replicas=1
$once
[program:worker]
command=sh -c "echo worker >>$d/log; exec sleep 1000"
replicas=1
startsecs=0
depends_on=seed(exited), pipe:migrate(exited)
X
ran() { [ "$(xargs <"$d/log")" = "$*" ]; }
cluster
ends_with 0 '' at 1 start pipe
ends_with 0 '' at 1 start seed
soon ran migrate seed worker || untried "the runs are $(xargs <"$d/log")"
ends_with 0 '' at 1 stop seed pipe # A stop does not undo a success.
kill "$node1"
wait "$node1"
cluster
soon ran migrate seed worker worker || wrong "the runs are $(xargs <"$d/log"): $(at 1 status worker:worker_0)"
right "the worker runs again, and the task and the step have run once"
