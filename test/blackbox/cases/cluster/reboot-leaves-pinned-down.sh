#!/bin/bash
# The rules put one worker on each node ("#"), and leave all else at its default. One host reboots. Its worker should run, as doctor says
# itself, so the cluster must start it when the node returns.
. "$(dirname "$0")/../lib.bash"
port=41840 nodes=2
rules "<application name=\"worker\"><start_sequence>1</start_sequence><programs><program pattern=\"worker_\"><identifiers>#</identifiers>
	<start_sequence>1</start_sequence></program></programs></application>"
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<-X
		[program:worker]
		command=sleep 1000
		numprocs=2
		process_name=worker_%(process_num)d
		autostart=false
	X
done
runs() { at 2 status worker:worker_1 | grep -q RUNNING; }
cluster
soon runs || untried "worker_1 does not start"
kill "$node2"
wait "$node2"
soon eval 'at 1 instance_status n2 | grep -q STOPPED' || untried "n1 does not notice that n2 is down"
start 2
soon settled || untried "n2 does not return"
soon runs || wrong "worker_1 stays down after the reboot of its host: $(at 1 doctor | head -n 1)"
right "worker_1 runs again after the reboot of its host"
