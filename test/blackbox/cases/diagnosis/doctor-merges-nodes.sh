#!/bin/bash
# doctor on any node lists the problem of another host once, and a lost Master is one problem for both survivors.
. "$(dirname "$0")/../lib.bash"
port=33570 nodes=3
for i in 1 2 3; do node $i </dev/null; done
cluster
# lists_once PATTERN NODE [FLAGS] succeeds if exactly one line of doctor matches.
lists_once() { [ "$(at "$2" doctor "${@:3}" | grep -cE "$1")" = 1 ]; }

echo '[program:broken' >>"$d/3/s.conf"
for i in 1 2; do
	soon lists_once '\(changed\) on n3' $i || timed_out "doctor on n$i says: $(at $i doctor)"
done
{
	kill -9 "$node1"
	wait "$node1"
} 2>/dev/null
for i in 2 3; do
	soon lists_once '\((lost|ports)\)' $i --nodes n2,n3 || timed_out "doctor on n$i says: $(at $i doctor --nodes n2,n3)"
done
right "each problem appears once on each node"
