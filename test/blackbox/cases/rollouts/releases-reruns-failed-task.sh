#!/bin/bash
# A task that only a user starts (autostart=false, autorestart=false) has once ended with status 1. A deploy must not run it again.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
mkdir "$d/srv"
conf <<X
[release:shop]
path=%(here)s/srv
[group:shop]
programs=web,invoices
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
[program:invoices]
command=sh -c "echo run >>$d/runs; sleep 0.3; exit $([ "$CONTROL" ] && echo 0 || echo 1)"
autostart=false
autorestart=false
startsecs=0
X
up
release v1
release v2
ctl deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
ctl start shop:invoices >/dev/null
reach shop:invoices EXITED
ctl deploy shop "$d/v2" --soak 1 >/dev/null
sleep 1
[ "$(wc -l <"$d/runs")" = 1 ] && right "the task ran once"
wrong "the user started the task once, and it ran $(wc -l <"$d/runs") times"
