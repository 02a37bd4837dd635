#!/bin/bash
# stopwaitsecs=9999999999 means "wait for ever". stop_command should have this time, and not be killed at once.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:web]
command=/bin/sh -c 'trap "exit 0" USR1; while :; do sleep 0.1; done'
startsecs=0
stop_command=/bin/sh -c 'sleep 1; echo >$d/done; kill -USR1 \$SUPERVISOR_PID'
stopwaitsecs=9999999999
X
up
reach web RUNNING
timeout "$PATIENCE" "$SUPERVISORCTL" -c "$d/s.conf" stop web >/dev/null 2>&1
[ -e "$d/done" ] && right "stop_command ran to its end"
wrong "the daemon killed stop_command at once: $(grep -a stop_command "$d/d.log" | tail -n 1 | cut -d' ' -f3-)"
