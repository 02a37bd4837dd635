#!/bin/bash
# A node returns while a wait_exit program runs. It should join at once, and doctor should blame neither the
# sequence nor the network.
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
at 1 start_application CONFIG import >/dev/null &
soon says RUNNING 1 status import || untried "the import does not start"
start 2
soon settled || wrong "n2 does not join while the import runs: $(at 1 doctor)"
says RUNNING 1 status import || wrong "the admission of n2 has ended the import"
for n in 1 2; do
	! says '\((sequence|ports)\)' $n doctor || wrong "doctor on n$n says: $(at $n doctor)"
done
touch "$d/done"
right "n2 has joined during the sequence"
