#!/bin/bash
# shop runs on n1, and its migration has step_scope CLUSTER. "stop all" and "start all" on the idle node n2 are meant
# for its agent, and must not run the migration under the serving application. With CONTROL=1, the user names the agent.
. "$(dirname "$0")/../lib.bash"
nodes=2
. "$(dirname "$0")/../apps.bash"
rules '<application name="shop"><start_sequence>1</start_sequence><programs>
	<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit><step_scope>CLUSTER</step_scope></program>
	<program name="web"><identifiers>n1</identifiers><start_sequence>2</start_sequence></program></programs></application>'
members "rules_files=$d/rules.xml" <<X
[program:agent]
command=$d/probe each
[program:migrate]
command=$d/probe job=1
autostart=false
autorestart=false
startsecs=0
[program:web]
command=$d/probe
autostart=false
[group:shop]
programs=migrate,web
X
form
await "web does not start" on web n1
sleep 3
mark
name=all
[ -z "$CONTROL" ] || name=agent
sv 2 stop $name >/dev/null 2>&1
sv 2 start $name >"$d/said" 2>&1
status=$?
sleep 3
! seen job migrate || wrong "'start all' ended with $status, and has run the finished migration on $(events job migrate | cut -d' ' -f4 | xargs) while web served"
seen begin agent || wrong "the agent was not restarted: $(xargs <"$d/said")"
right "only the agent was restarted"
