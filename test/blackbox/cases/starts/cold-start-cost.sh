#!/bin/bash
# Three nodes start 1,000 processes by rules: first as one application, then as 100 applications in a start_sequence.
# The grouping must not triple the CPU time of the busiest daemon. With CONTROL=1, both starts have one application.
# heavy
# weight: 3
. "$(dirname "$0")/../lib.bash"
port=31740 nodes=3

# Each question would cost a daemon CPU time, so the kernel is asked first.
all_run() {
	[ "$(pgrep --count --exact --parent "$node1,$node2,$node3" sleep)" = 1000 ] &&
		[ "$(at 3 sstatus | grep -c ' RUNNING ')" = 1000 ]
}

# cold_start APPLICATIONS: sets $cost to the CPU time of the busiest daemon, in clock ticks.
cold_start() {
	local number daemon xml='' programs='' end=$((SECONDS + 100))
	for number in $(seq "$1"); do
		xml+="<application name=\"app$number\"><start_sequence>$number</start_sequence>
			<starting_strategy>LESS_LOADED</starting_strategy>
			<programs><program pattern=\"p\"><start_sequence>1</start_sequence></program></programs></application>"
		programs+=$(printf '\n%s' "[program:app$number]" "numprocs=$((1000 / $1))" 'command=sleep 999' \
			'process_name=p%(process_num)d' autostart=false startsecs=0 stdout_logfile=NONE stderr_logfile=NONE)
	done
	rules "$xml"
	rm -rf "${d:?}"/[123]
	for number in 1 2 3; do
		node $number "rules_files=$d/rules.xml" <<<"$programs"
		start $number
	done
	until all_run; do
		[ $SECONDS -lt $end ] || timed_out "the 1,000 processes of $1 applications do not run"
		sleep 1
	done
	cost=$(for daemon in $node1 $node2 $node3; do awk '{print $14 + $15}' "/proc/$daemon/stat"; done | sort -n | tail -n 1)
	kill "$node1" "$node2" "$node3"
	wait "$node1" "$node2" "$node3"
}

ulimit -n 8192 || skip "needs 8192 file descriptors"
cold_start 1
single=$cost
cold_start "$([ -n "$CONTROL" ] && echo 1 || echo 100)"
[ "$cost" -le $((single * 3)) ] ||
	wrong "the busiest daemon needs $cost ticks for 100 applications of ten, and $single for one application of 1,000"
right "100 applications cost $cost ticks, and one costs $single"
