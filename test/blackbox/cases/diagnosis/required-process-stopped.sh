#!/bin/bash
# Managed processes exist only on n2. One is required and stopped, and another has failed. On n1, doctor should name the
# application, and its advice should start both processes.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
rules '<application name="plant"><start_sequence>1</start_sequence><programs>
<program name="db"><start_sequence>1</start_sequence><required>true</required></program>
<program name="pump"><start_sequence>1</start_sequence></program>
<program name="window"><start_sequence>1</start_sequence></program>
</programs></application>'
member 1 "rules_files=$d/rules.xml" </dev/null
{
	printf '[program:%s]\ncommand=sleep 1000\nautostart=false\nautorestart=false\n' db pump window
	printf '%s\n' '[group:plant]' programs=db,pump,window
} | member 2 "rules_files=$d/rules.xml"
form
all_run() { [ "$(at 2 status | grep -c RUNNING)" = 3 ]; }
reports() { at 1 doctor | grep -q "$1"; }
is_silent() { ! reports plant; }
await "the application does not start" all_run

must 0 sv 1 stop_process plant:db
await "doctor does not name the application" reports 'the application plant has a major failure'
must 0 sv 2 signal KILL plant:window
for name in db window; do
	await "doctor has no advice for $name" reports "supervisorctl start_process CONFIG plant:$name"
	must 0 sv 1 start_process CONFIG plant:$name
done
await "the advice does not work" all_run
must 0 sv 1 stop_application plant
await "doctor names an application that is stopped as a whole" is_silent
right "doctor names the application, and its advice works on a node without the processes"
