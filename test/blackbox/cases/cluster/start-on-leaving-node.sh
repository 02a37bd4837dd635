#!/bin/bash
# Node n1 is shutting down, and one of its programs needs 12 s. Node n3, which runs shop:web, loses its power. The
# cluster should start web on n2 or n4. n1 refuses it.
. "$(dirname "$0")/../lib.bash"
port=41529 nodes=4
rules "<application name='shop'><programs><program name='web'><identifiers>*</identifiers><start_sequence>1</start_sequence><required>true</required>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>"
for n in 1 2 3 4; do
	node $n $'core_identifiers=n4\nrules_files='"$d/rules.xml" <<'X'
[program:slow]
command=sh -c "trap '' TERM; while :; do sleep 0.2; done"
stopwaitsecs=12
[group:shop]
programs=web
[program:web]
command=sleep 1000
autostart=false
startsecs=0
X
done
cluster
at 3 start shop:web >/dev/null
soon eval 'at 4 sstatus | grep "web .*RUNNING"' || untried "web does not start"
kill "$node1"
sleep 0.5
kill -9 "$node3"
soon eval 'at 4 sstatus | grep "web .*RUNNING.*4153[13]"' && right "web runs on another node"
wrong "25 s later the cluster has: $(at 4 sstatus | grep web | tr -s ' '): $(grep -h shop:web "$d/4/d.log" | tail -n 1 | cut -d' ' -f3-)"
