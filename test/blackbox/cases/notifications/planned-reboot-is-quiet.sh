#!/bin/bash
# An operator drains n1, reboots it and undrains it. Several programs can run only there or on no further node. No alert
# should arrive, although doctor reports them. When n1 is then killed, the alert should come.
# weight: 8
. "$(dirname "$0")/../lib.bash"
port=43050 nodes=3
pinned() {
	echo "<application name=\"$1\"><start_sequence>1</start_sequence><programs><program name=\"$1\">
		<identifiers>n1</identifiers><required>true</required><start_sequence>1</start_sequence>
		<running_failure_strategy>$2</running_failure_strategy></program></programs></application>"
}
rules "$(pinned db RESTART_PROCESS)$(pinned queue CONTINUE)"
receiver 43059
for n in 1 2 3; do
	node "$n" "rules_files=$d/rules.xml" <<-X
		[program:db]
		command=sleep 1000
		autostart=false
		[program:queue]
		command=sleep 1000
		autostart=false
		[program:web]
		command=sleep 1000
		replicas=3
		max_per_node=1
		[notify:chat]
		url=http://127.0.0.1:43059/
		gather=0
	X
done
cluster
all_run() { [ "$(at 2 status --nodes all | grep -c RUNNING)" = 5 ]; }
soon all_run || untried "the programs do not start"

at 2 drain n1 >/dev/null
at 1 shutdown >/dev/null
wait "$node1"
doctor_says() { at 2 doctor | grep -q "$1"; }
soon doctor_says 'error.*web' || wrong "doctor has no error about web: $(at 2 doctor)"
ends_with 2 'db.*No resource available' at 2 doctor
soon 10 test -s "$d/told" && wrong "the reboot has raised an alert: $(<"$d/told")"
start 1
soon settled || timed_out "n1 does not return"
at 2 undrain n1 >/dev/null
soon all_run || timed_out "the programs do not return: $(at 2 status --nodes all)"
soon 10 test -s "$d/told" && wrong "the return has raised an alert: $(<"$d/told")"

kill -KILL "$node1"
soon grep -qs 'db.*No resource available' "$d/told" || wrong "the killed node raises no alert about db"
right "the reboot was quiet, and the crash was not"
