#!/bin/bash
# A node returns while a wait_exit program runs. On both nodes, doctor should name that program, and not the network.
. "$(dirname "$0")/../lib.bash"
port=33620 nodes=2
rules '<application name="import"><programs><program name="import">
<start_sequence>1</start_sequence><wait_exit>true</wait_exit></program></programs></application>'
node 1 "rules_files=$d/rules.xml" <<X
[program:import]
command=sh -c 'until test -e $d/done; do sleep 0.2; done'
autostart=false
startsecs=0
X
node 2 "rules_files=$d/rules.xml" </dev/null
cluster
says() { at "$2" "${@:3}" | grep -qE "$1"; }
kill -9 "$node2"
soon says '\(lost\)' 1 doctor || untried "n2 is not lost"
soon says OPERATION 1 sstate || untried "n1 does not operate alone"
at 1 start_application CONFIG import &
soon says RUNNING 1 status import || untried "the import does not start"
start 2
for n in 1 2; do
	soon says 'n2 is CHECKED.*start sequence of import.*import to exit' $n doctor ||
		wrong "doctor on n$n says: $(at $n doctor)"
	! says '\(ports\)' $n doctor || wrong "doctor on n$n blames the network: $(at $n doctor)"
done
touch "$d/done"
soon settled || timed_out "n2 does not join"
! says '\(sequence\)' 1 doctor || wrong "the warning stays"
right "doctor names the sequence for which n2 waits"
