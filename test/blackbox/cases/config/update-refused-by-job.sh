#!/bin/bash
# One update removes a group and a job that depends on it, and adds a program. The job comes due while the group stops. The update should
# be carried out. CONTROL=1 leaves depends_on out.
. "$(dirname "$0")/../lib.bash"
conf <<X
[group:old]
programs=db,slow
[program:db]
command=sleep 1000
startsecs=0
[program:slow]
command=bash -c "trap 'sleep 4; exit 0' TERM; while sleep 0.1; do :; done"
[program:report]
command=true
schedule=@every 2s
$( ((CONTROL)) || echo depends_on=db)
X
up
reach old:slow RUNNING
conf <<<$'[program:new]\ncommand=sleep 1000\nstartsecs=0'
ctl update >"$d/update"
status=$?
[ $status = 0 ] && soon is new RUNNING && ! ctl status | grep -q '^old:' && right "the update is carried out"
wrong "status $status, $(tail -n 1 "$d/update"); left: $(ctl status | awk '{printf "%s %s, ", $1, $2}')"
