#!/bin/bash
# A job with the rule QUORUM is paused on n1, and an update removes it from that node first, as a roll-out does.
# The nodes that still have the job must not run it. The same holds for "remove", unless the pause came from the stop of
# the group just before, with which Supervisor's client begins an update.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=46350 nodes=3
lone_rule job '<partition_policy>QUORUM</partition_policy>' | sed 's,<start_sequence>1</start_sequence>,,g' >"$d/rules.xml"
for n in 1 2 3; do
	node $n "rules_files=$d/rules.xml" <<<"[program:job]
command=sh -c 'echo run >>$d/runs'
schedule=* * * * * *"
done
cluster
soon test -s "$d/runs" || untried "the job never runs"
ends_with 0 '' at 1 stop job
is_quiet() { : >"$d/runs" && ! soon 2 test -s "$d/runs"; }
soon is_quiet || untried "the job is not paused"

sed -i '/^\[program:job\]/,/^schedule=/d' "$d/1/s.conf"
ends_with 0 'removed' at 1 update
soon 4 test -s "$d/runs" && wrong "the paused job has run"
ends_with 0 '' at 2 start job
soon test -s "$d/runs" || wrong "the job does not run after its start"

ends_with 0 '' at 2 stop job
soon is_quiet || untried "the job is not paused again"
ends_with 0 '' at 2 stop 'job:*'
ends_with 0 'removed' at 2 remove job
soon 4 test -s "$d/runs" && wrong "remove has ended a pause by name"

ends_with 0 'added' at 2 add job
ends_with 0 '' at 2 start job
ends_with 0 '' at 2 stop 'job:*'
soon is_quiet || untried "the stop of the group does not pause the job"
ends_with 0 'removed' at 2 remove job
soon test -s "$d/runs" || wrong "the first half of an update has paused the job for good"
right "a pause by name outlasts an update and a removal"
