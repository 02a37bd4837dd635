#!/bin/bash
# A plain program and a program with rules have failed, and the operator stops them. doctor and wait should then have no
# complaint on any node. After another failed start, doctor should report the failure again.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=29830 nodes=2
rules "$(application db 0 "$(optional db 1 n1)")"
configure <<'X'
[program:db]
command=false
autostart=false
startretries=0
[program:agent]
command=false
autostart=false
startretries=0
X
cluster
reports() { at "$1" doctor | grep -q "^error (fatal) $2"; }
is_quiet() { ! reports "$@"; }
for name in agent db; do
	at 1 start $name >/dev/null
	soon reports 2 $name || untried "doctor does not report $name: $(at 2 doctor)"
	at 1 stop $name >/dev/null
	for n in 1 2; do
		soon is_quiet $n $name || wrong "after its stop, doctor on n$n still says: $(at $n doctor)"
	done
done
ends_with 0 '' at 2 wait
at 1 start agent >/dev/null
soon reports 2 agent || wrong "doctor hides the next failure: $(at 2 doctor)"
right "a stop ends the report of a failure"
