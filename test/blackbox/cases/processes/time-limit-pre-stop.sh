#!/bin/bash
# A job has a time_limit, and its pre_stop makes it end by itself. After the time limit the job should be over: "status"
# should show a final state, and "start" should run it again.
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:job]
command=/bin/sh -c 'trap "exit 0" USR1; while :; do sleep 0.1; done'
pre_stop=/bin/sh -c 'kill -USR1 $SUPERVISOR_PID; sleep 1'
time_limit=2
startsecs=0
autorestart=false
stopwaitsecs=2
X
up
was_spawned() { [ "$(grep -c "spawned: 'job'" "$d/d.log")" = "$1" ]; }
soon was_spawned 1 || untried "the job does not start"
soon is job 'EXITED|STOPPED|FATAL' || timed_out "after its time limit the job is $(ctl status job | tr -s ' '), and its process has ended"
said=$(timeout "$PATIENCE" "$SUPERVISORCTL" -c "$d/s.conf" start job 2>&1) || wrong "start fails: $said"
soon was_spawned 2 && right "the job is over, and starts again: $said"
wrong "the job does not start again: $said"
