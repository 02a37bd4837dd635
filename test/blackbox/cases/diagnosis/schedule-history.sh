#!/bin/bash
# A job runs at its time. Its history should say that the schedule started it, and not "started again by itself", as
# after a crash.
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:backup]
command=true
schedule=@every 2s
X
up
soon eval 'ctl history backup | grep STARTING'
line=$(ctl history backup | grep STARTING | head -n 1 | tr -s ' ')
grep -qi schedul <<<"$line" && right "$line"
wrong "a run by its schedule is told as: $line"
