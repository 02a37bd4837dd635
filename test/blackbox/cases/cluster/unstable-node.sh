#!/bin/bash
# The Master is killed while another node stops an application, and returns just before the application is started.
# The stop should reach its end, and the start should succeed although the distribution lasts.
. "$(dirname "$0")/../lib.bash"
port=41870 nodes=3
rules "<application name='shop'><start_sequence>1</start_sequence><programs>
<program name='db'><identifiers>n2</identifiers><start_sequence>1</start_sequence></program>
<program name='web'><identifiers>n3</identifiers><start_sequence>2</start_sequence></program></programs></application>
<application name='setup'><start_sequence>1</start_sequence><programs><program name='setup'>
<start_sequence>1</start_sequence><wait_exit>true</wait_exit></program></programs></application>"
for n in 1 2 3; do
	node $n "rules_files=$d/rules.xml" <<-X
		[group:shop]
		programs=db,web
		[program:db]
		command=sleep 1000
		autostart=false
		startsecs=0
		[program:web]
		command=sh -c 'trap "" TERM && touch $d/held && while [ -e $d/held ]; do sleep 0.1; done'
		autostart=false
		startsecs=0
		stopwaitsecs=100
	X
done
shows() { at "$2" "${@:3}" | grep -q "$1"; }
cluster
soon test -e "$d/held" || untried "web does not start"

at 3 stop_application shop >"$d/said" &
client=$!
soon shows STOPPING 3 status shop:web || untried "web does not begin to stop"
kill -9 "$node1"
soon grep -q 'Master is <n2>' "$d/3/d.log" || untried "n2 does not become the Master"
rm "$d/held"
wait $client || wrong "the election has ended the stop: $(cat "$d/said")"
shows STOPPED 2 status shop:db || wrong "the stop has left db running"

# This step keeps the cluster in DISTRIBUTION for as long as the case needs.
cat >>"$d/1/s.conf" <<-X
	[program:setup]
	command=sleep 1000
	autostart=false
	startsecs=0
X
start 1
soon shows DISTRIBUTION 3 sstate || untried "the return of n1 causes no distribution"
at 3 start_application CONFIG shop >"$d/started" || wrong "the start has failed: $(cat "$d/started")"
shows RUNNING 3 status shop:web || wrong "web does not run after the start"
shows DISTRIBUTION 3 sstate || wrong "the distribution has ended before its step"
right "the stop outlasts the election, and the start does not wait for the distribution"
