#!/bin/bash
# A user restarts db four times. web has restart_with=db and restart_limit=3/600. The limit is for restarts after
# failures, so web should run on.
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:db]
command=sleep 1000
startsecs=0
[program:web]
command=sleep 1000
startsecs=0
restart_with=db
restart_limit=3/600
X
up
reach web RUNNING
for i in 1 2 3 4 5; do
	ctl restart db >/dev/null
	sleep 1.2
done
soon is web RUNNING && right "web runs"
wrong "web is $(ctl status web | tr -s ' ' | cut -d' ' -f2-)"
