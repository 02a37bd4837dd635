#!/bin/bash
# The client of `restart` dies, as with a lost SSH connection, while a managed process is stopping. The process must come back.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
rules '<application name="web"><start_sequence>1</start_sequence><programs><program name="web"><start_sequence>1</start_sequence>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>'
members "rules_files=$d/rules.xml" <<X
[program:web]
command=$d/probe linger=4
autostart=false
X
form
is_running() { named web web && sv "$(node_of web)" status web | grep -q RUNNING; }
soon is_running || untried "web does not run"
mark
"$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" -u ops -p case-password restart web >/dev/null 2>&1 &
client=$!
soon seen down || untried "web is not stopped"
kill -HUP $client
soon seen up || wrong "web stays down after the client of restart has gone, and doctor says: $(sv 1 doctor 2>&1 | head -n 1)"
once
right "web runs again"
