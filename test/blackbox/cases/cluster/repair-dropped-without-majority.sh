#!/bin/bash
# An application has db (QUORUM, required, start_sequence 1) and worker (start_sequence 2), both with RESTART_PROCESS. Two of three hosts
# die, with both processes, and come back after some seconds. Then both should run again. CONTROL=1 lets only one host die.
. "$(dirname "$0")/../lib.bash"
port=33570 nodes=3
rules '<application name="shop"><start_sequence>1</start_sequence><running_failure_strategy>RESTART_PROCESS</running_failure_strategy><programs>
<program name="db"><start_sequence>1</start_sequence><required>true</required><identifiers>n3,n1</identifiers><partition_policy>QUORUM</partition_policy></program>
<program name="worker"><start_sequence>2</start_sequence><identifiers>n3,n1</identifiers></program></programs></application>'
for i in 1 2 3; do node $i "rules_files=$d/rules.xml"$'\nownership_lease=5' <<X
[group:shop]
programs=db,worker
[program:db]
command=sleep 1000
autostart=false
[program:worker]
command=sleep 1000
autostart=false
X
done
both() { [ "$(at 1 sstatus | grep -c ' RUNNING ')" = 2 ]; }
cluster
soon both || untried "the application does not start"
dead=("$node3")
((CONTROL)) || dead+=("$node2")
{
	kill -9 "${dead[@]}" "$(at 3 pid shop:db)" "$(at 3 pid shop:worker)"
	wait "${dead[@]}"
} 2>/dev/null
sleep 6
((CONTROL)) || start 2
start 3
soon eval 'at 1 sstatus shop:db | grep -q RUNNING' || wrong "db does not run again: $(at 1 why shop:db | head -n 1)"
soon both && right "both run again"
wrong "db runs again, all nodes are back, and worker is still $(at 1 sstatus shop:worker | awk '/worker/ {print $3}'); doctor: $(at 1 doctor | head -n 1)"
