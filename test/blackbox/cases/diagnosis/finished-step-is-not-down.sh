#!/bin/bash
# The host of a step dies, and the step succeeds on another host. doctor must not say that the lost node's process is down.
. "$(dirname "$0")/../lib.bash"
port=41210 nodes=3
rules '<application name="shop"><start_sequence>1</start_sequence><programs>
<program name="batch"><identifiers>n3,n2</identifiers><start_sequence>1</start_sequence><wait_exit>true</wait_exit>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program>
<program name="web"><identifiers>n1</identifiers><start_sequence>2</start_sequence></program></programs></application>'
for n in 1 2 3; do
	node $n "rules_files=$d/rules.xml" <<-X
		[program:batch]
		command=sh -c 'until [ -e $d/go ]; do sleep 0.2; done'
		autostart=false
		autorestart=false
		startsecs=0
		[program:web]
		command=sleep 999
		autostart=false
		startsecs=0
		[group:shop]
		programs=batch,web
	X
	start $n
done
runs() { at "$1" status "$2" | grep -q RUNNING; }
sees_step() { at "$1" sstatus | grep -q 'batch .*RUNNING'; }
judges_loss() { said=$(at 1 doctor -o json | grep -oE 'its process (is|runs)[^"]*'); }

soon runs 3 shop:batch || untried "the step does not start"
for n in 1 2; do soon sees_step $n || untried "n$n does not see the step"; done
kill -9 "$node3" "$(at 3 pid shop:batch)"
wait "$node3" 2>/dev/null
soon runs 2 shop:batch || untried "the step does not fail over"
touch "$d/go"
soon runs 1 shop:web || untried "web does not start"
is_unneeded() { judges_loss && [[ $said == *"is no longer needed"* ]]; }
soon is_unneeded || wrong "all that should run is running, but doctor says: $said"
right "doctor says: $said"
