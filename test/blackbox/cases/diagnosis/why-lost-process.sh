#!/bin/bash
# A program runs on n3, and the host of n3 dies. why should say that the program is FATAL because its node is lost, and
# doctor should name the lost node. CONTROL=1 gives the program a strategy that starts it again, which no node can do.
. "$(dirname "$0")/../lib.bash"
port=33560 nodes=3 strategy=CONTINUE
((CONTROL)) && strategy=RESTART_PROCESS
rules "<application name=\"app\"><start_sequence>1</start_sequence>
<running_failure_strategy>$strategy</running_failure_strategy>
<programs><program name=\"app\"><start_sequence>1</start_sequence><identifiers>n3</identifiers></program></programs>
</application>"
for i in 1 2 3; do node $i "rules_files=$d/rules.xml" <<<$'[program:app]\ncommand=sleep 1000\nautostart=false'; done
cluster
soon eval 'at 3 status app | grep -q RUNNING' || untried "app does not run on n3"
{
	kill -9 "$node3" "$(at 3 pid app)"
	wait "$node3"
} 2>/dev/null
soon eval 'at 2 sstatus | grep -q FATAL' || untried "app is not FATAL"
headline() { at 2 why app | head -n 1; }
soon eval 'headline | grep -q "is FATAL.*n3"' || timed_out "its node is lost, and why says: $(headline)"
soon eval 'at 2 why app | tail -n +2 | grep -q "n3 is lost"' || timed_out "the loss is not among the causes"
soon eval 'at 2 doctor | grep -q "(lost)"' || timed_out "doctor says: $(at 2 doctor)"
((CONTROL)) || ends_with 0 'running_failure_strategy is CONTINUE.*when n3 returns.*may still run' at 2 why app
right "$(headline)"
