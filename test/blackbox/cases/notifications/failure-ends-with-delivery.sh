#!/bin/bash
# The receiver fails on all nodes while a program becomes FATAL. Later it works on n3, which delivers the alert. Then doctor
# should no longer say that notifications do not arrive.
# weight: 3
. "$(dirname "$0")/../lib.bash"
port=43070 nodes=3
for n in 1 2 3; do
	node "$n" <<-X
		[program:bad]
		command=false
		autostart=false
		startretries=0
		[notify:chat]
		command=sh -c 'test -e $d/works-on-\$SUPVISORS_NODE && cat >>$d/told'
		gather=0
	X
done
cluster
at 1 start bad >/dev/null
complaints() { [ "$(at 1 doctor | grep -c '(notify)')" = "$1" ]; }
soon complaints 3 || wrong "doctor does not report the failures of all nodes: $(at 1 doctor)"
touch "$d/works-on-n3"
soon test -s "$d/told" || timed_out "the alert does not arrive"
soon complaints 0 || wrong "the alert has arrived, but doctor says: $(at 1 doctor)"
right "the problem has ended on all nodes"
