#!/bin/bash
# shop:db needs 6 s until it is ready. Its node shuts down meanwhile, and the rules allow another node. db should come
# up there.
. "$(dirname "$0")/../lib.bash"
port=41520 nodes=2
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program name='db'><identifiers>n2,n1</identifiers>
<start_sequence>1</start_sequence><required>true</required><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>"
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<'X'
[group:shop]
programs=db
[program:db]
command=sh -c "sleep 6; echo ready; exec sleep 1000"
ready_check=log:ready
autostart=false
X
done
start 1
start 2
soon eval 'at 1 sstatus | grep "db .*STARTING.*41522"' || untried "db does not start on n2"
sleep 1
at 2 shutdown >/dev/null
soon eval 'at 1 sstatus | grep "db .*RUNNING.*41521"' && right "db has come up on n1"
wrong "25 s after the shutdown of n2 the cluster has: $(at 1 sstatus | grep db | tr -s ' ')"
