#!/bin/bash
# A worker needs longer than stopwaitsecs to stop, and the daemon kills it. "why" should say that it did not end within
# stopwaitsecs: "terminated by SIGKILL" looks like a kill by the kernel or by a user.
# Sources: celery/celery#102, mozilla/minion-backend#253, openedx/configuration#3192
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:worker]
command=/bin/bash -c "trap : TERM; while :; do sleep 0.1; done"
stopwaitsecs=1
X
up
reach worker RUNNING
ctl stop worker >/dev/null
said=$(ctl why worker)
grep -qE 'stopwaitsecs|within 1 ?s|did not (end|stop)|in time' <<<"$said" && right "$(head -n 1 <<<"$said")"
wrong "why says only: $(head -n 1 <<<"$said")"
