#!/bin/bash
# An update adds a process to a running application, and the Master starts it. When it is lost with its node, doctor
# must say so on every other node, until a user decides that it should stay down. doctor must not
# report a process that a user has stopped.
. "$(dirname "$0")/../lib.bash"
port=41720 nodes=3
rules '<application name="web"><start_sequence>1</start_sequence><programs><program pattern="web_"><start_sequence>1</start_sequence></program></programs></application>'
for n in 1 2 3; do node $n "rules_files=$d/rules.xml" <<'X'; done
[program:web]
command=sleep 1000
process_name=web_%(process_num)d
numprocs=2
autostart=false
startsecs=0
X
reports() { [ "$(at "$1" doctor | grep -o '(missing).* web:web_[0-9]' | grep -o 'web_[0-9]' | xargs)" = "$2" ]; }
cluster
soon eval '[ "$(at 1 sstatus | grep -c " RUNNING ")" = 2 ]' || untried "web does not run"
at 1 stop web:web_0 >/dev/null
for n in 3 1 2; do
	sed -i 's/numprocs=2/numprocs=3/' "$d/$n/s.conf"
	at $n update >/dev/null
	soon eval 'at 3 status web:web_2 | grep -q RUNNING' || wrong "the Master does not start web_2: $(at 1 doctor)"
done
at 3 shutdown >/dev/null
for n in 1 2; do soon reports $n web_2 || wrong "doctor on n$n should name only web_2: $(at $n doctor)"; done
at 2 stop_process web:web_2 >/dev/null
soon reports 1 "" || timed_out "doctor still names a process that a user has stopped: $(at 1 doctor)"
right "doctor names the lost process, and no stopped one"
