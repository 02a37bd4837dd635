#!/bin/bash
# A set has a program with rules, and the user has forgotten autostart=false. The plan must name autostart, or the program must run once.
# CONTROL=1 has autostart=false.
. "$(dirname "$0")/../lib.bash"
port=31220 nodes=2
for n in 1 2; do
	node $n </dev/null
	sed -i 's/^\[supervisord\]/&\nfleet=true/' "$d/$n/s.conf"
done
mkdir "$d/set"
echo "<root><application name='beat'><start_sequence>1</start_sequence><programs><program name='beat'><start_sequence>1</start_sequence></program></programs></application></root>" >"$d/set/rules.xml"
printf '[program:beat]\ncommand=sleep 1000\n%s\n' "${CONTROL:+autostart=false}" >"$d/set/beat.conf"
cluster
at 1 apply --plan "$d/set" | grep -q autostart && right "the plan names autostart"
at 1 apply --yes --soak 0 "$d/set" >/dev/null
status=$?
sleep 6
copies=$({
	at 1 status
	at 2 status
} | grep -c ' RUNNING ')
[ "$copies" -le 1 ] || wrong "the plan says nothing, apply ends with $status, and the program runs $copies times"
right "the program runs $copies time"
