#!/bin/bash
# A user names a program and the required step before it in one command. The program must wait for the step, and must
# stay down if the step fails.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
rules '<application name="shop"><programs>
	<program name="migrate"><start_sequence>1</start_sequence><required>true</required><wait_exit>true</wait_exit></program>
	<program name="web"><start_sequence>2</start_sequence></program></programs></application>'
members "rules_files=$d/rules.xml" <<X
[group:shop]
programs=migrate,web
[program:migrate]
command=sh -c 'echo migrate >>$d/flags/order; test -e $d/flags/repaired'
autostart=false
autorestart=false
startsecs=0
[program:web]
command=sh -c 'echo web >>$d/flags/order; exec sleep 999'
autostart=false
X
form
sv 1 start shop:web shop:migrate && wrong "the start succeeds, although the step has failed"
[[ $(xargs <"$d/flags/order") == migrate ]] || wrong "after a failed step, the runs are: $(xargs <"$d/flags/order")"
touch "$d/flags/repaired"
for command in start restart; do
	: >"$d/flags/order"
	must 0 sv 1 "$command" shop:web shop:migrate
	await "web does not run" grep -q web "$d/flags/order"
	[[ $(xargs <"$d/flags/order") == "migrate web" ]] || wrong "after $command, the runs are: $(xargs <"$d/flags/order")"
done
right "both commands follow the sequence"
