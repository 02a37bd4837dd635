#!/bin/bash
# A run exceeds its time_limit. The program has stopasgroup and killasgroup, and one of its processes ignores SIGTERM.
# The whole process group should end, as it does after "supervisorctl stop".
. "$(dirname "$0")/../lib.bash"
cat >"$d/job.sh" <<X
(trap "" TERM; while :; do sleep 0.2; done) & echo \$! >$d/child; wait
X
conf <<X
[program:limited]
command=/bin/sh $d/job.sh
stopasgroup=true
killasgroup=true
stopwaitsecs=1
time_limit=2
startsecs=0
autorestart=false
X
up
soon test -s "$d/child"
reach limited 'EXITED|STOPPED|FATAL'
soon eval '! kill -0 $(cat $d/child)' && right "the whole process group has ended"
wrong "limited is $(state limited), but a process of its group lives on after stopwaitsecs=1"
