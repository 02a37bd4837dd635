#!/bin/bash
# Workers on one node take one message each, exit and are restarted. The heap of the other node should level off.
# needs: curl
# weight: 8
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
member 1 <<'X'
[program:worker]
command=sleep 1
numprocs=12
process_name=worker_%(process_num)s
startsecs=0
autorestart=true
X
member 2 </dev/null
boot 1
GOGC=10 boot 2 # Frequent collections keep the heap close to what is in use.
complete
metric() { get $((port + $1)) /metrics | awk -v name="$2" 'index($1, name) == 1 {sum += $2} END {printf "%d\n", sum}'; }
restarts() { metric 1 supvisors_process_restarts_total; }
# least_heap: prints the smallest heap of n2 during one tick of the cluster.
least_heap() {
	for _ in $(seq 10); do
		metric 2 go_memstats_heap_alloc_bytes
		sleep 0.5
	done | sort -n | head -n 1
}
least_heap >/dev/null
sleep 30 # A node keeps the events of this long.
early=$(least_heap)
[ "$early" -gt 0 ] || untried "n2 reports no heap"
first=$(restarts)
end=$((SECONDS + 120))
while [ $(($(restarts) - first)) -lt 400 ]; do
	[ $SECONDS -lt $end ] || timed_out "the workers do not restart 400 times"
	sleep 2
done
growth=$((($(least_heap) - early) / 1000))
[ "$growth" -lt 1000 ] || wrong "400 further restarts on n1 have added $growth kB to the heap of the idle n2"
right "400 further restarts have changed the heap of n2 by $growth kB"
