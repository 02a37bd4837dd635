#!/bin/bash
# Programs of a cluster node end while its daemon is upgraded in place. After that, the cluster should know that they
# have ended: it takes them for RUNNING for good, and repairs nothing.
# heavy
. "$(dirname "$0")/../lib.bash"
port=41560 nodes=1
node 1 <<'X'
[program:p]
command=sleep 1000
process_name=%(program_name)s_%(process_num)03d
numprocs=300
startsecs=0
autorestart=false
stdout_logfile=NONE
stderr_logfile=NONE
X
cluster
for try in 1 2 3 4 5; do
	at 1 start 'p:*' >/dev/null
	soon eval '[ $(at 1 sstatus | grep -c "p_.*RUNNING") = 300 ]' || untried "not all programs run"
	processes=$(at 1 status 'p:*' | grep -o 'pid [0-9]*' | cut -c5-)
	at 1 upgrade >/dev/null &
	upgrade=$!
	for process in $processes; do
		kill -9 "$process"
		sleep 0.001
	done
	wait $upgrade
	sleep 2
	soon settled
	own=$(at 1 status 'p:*' | grep -c RUNNING)
	soon 5 eval '[ $(at 1 sstatus | grep -c "p_.*RUNNING") = '"$own ]" || wrong "$own programs run, and $(at 1 sstatus | grep -c "p_.*RUNNING") for the cluster (upgrade $try)"
done
right "the cluster knows of all ends"
