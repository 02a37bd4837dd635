#!/bin/bash
# An application with 300 programs starts on a node that answers slowly (here it is halted most of the time). The Master
# gives its orders one after the other. All programs should run in the end.
# heavy
. "$(dirname "$0")/../lib.bash"
port=41555 nodes=2
rules "<application name='shop'><programs><program pattern='web_'><identifiers>n2</identifiers><start_sequence>1</start_sequence></program></programs></application>"
for n in 1 2; do
	node $n "rules_files=$d/rules.xml"$'\ncore_identifiers=n1' <<'X'
[group:shop]
programs=web
[program:web]
command=sleep 1000
process_name=web_%(process_num)03d
numprocs=300
autostart=false
startsecs=0
stdout_logfile=NONE
stderr_logfile=NONE
X
done
cluster
begin=$SECONDS
(while sleep 0.002; do
	kill -STOP "$node2"
	sleep 0.09
	kill -CONT "$node2"
done) 2>/dev/null &
halts=$!
at 1 start_application CONFIG shop >/dev/null &
soon eval '[ $(at 1 sstatus | grep -c "web_.*RUNNING") = 300 ]' && right "all programs run after $((SECONDS - begin)) s"
kill $halts
kill -CONT "$node2"
sleep 3
at 1 sstatus >"$d/status"
wrong "$(grep -c 'web_.*RUNNING' "$d/status") of 300 programs run, $(grep -c FATAL "$d/status") are FATAL"
