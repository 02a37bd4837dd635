#!/bin/bash
# The daemon has no descriptor left, and cannot start the alive_check of a healthy program. The program should keep
# running. A check whose command is missing should still fail.
# needs: prlimit
. "$(dirname "$0")/../lib.bash"
cp /bin/true "$d/true"
conf <<X
[program:web]
command=sleep 1000
startsecs=0
alive_check=$d/true
alive_period=0.2
alive_timeout=60
alive_failures=1
X
up
reach web RUNNING
before=$(ctl pid web)
limit=$(prlimit --pid "$pid" --nofile --noheadings --output SOFT)
prlimit --pid "$pid" --nofile=3: || untried "the limit cannot be lowered"
soon grep -q 'alive_check.*was skipped\|is not alive' "$d/d.log" || untried "the check has not failed to start"
prlimit --pid "$pid" --nofile="${limit// /}:"
grep 'is not alive' "$d/d.log" && wrong "the check that could not start has counted as a failure"
[ "$(ctl pid web)" = "$before" ] || wrong "the healthy program was stopped, and is $(state web)"
rm "$d/true"
soon grep -q 'web is not alive' "$d/d.log" || wrong "a missing command does not fail the check"
right "only the missing command has failed the check"
