#!/bin/bash
# A set has a program with rules, and its section says autostart=true. The plan must name autostart.
# CONTROL=1 omits that line.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31220 nodes=2
for n in 1 2; do fleet_node $n </dev/null; done
mkdir "$d/set"
echo "<root><application name='beat'><start_sequence>1</start_sequence><programs><program name='beat'><start_sequence>1</start_sequence></program></programs></application></root>" >"$d/set/rules.xml"
printf '[program:beat]\ncommand=sleep 1000\n' >"$d/set/beat.conf"
[ -n "$CONTROL" ] || echo autostart=true >>"$d/set/beat.conf"
cluster
if [ -z "$CONTROL" ]; then
	ends_with 3 'warning: n1, n2: the cluster manages beat, .*add autostart=false' at 1 apply --plan "$d/set"
	right "the plan names autostart"
fi
ends_with 0 'set 1 is in use' at 1 apply --yes --soak 0 "$d/set"
sleep 6
count=$(for n in 1 2; do at $n status; done | grep -c ' RUNNING ')
[ "$count" = 1 ] || wrong "the program runs $count times"
right "the program runs once"
