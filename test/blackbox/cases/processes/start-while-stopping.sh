#!/bin/bash
# A deployment runs twice: "supervisorctl start b c" while b is still stopping. The command should start c in any case,
# and say what happened to b. Supervisor 4.2.5 does so.
# Sources: circus-tent/circus#529, void-linux/runit#33
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:b]
command=/bin/bash -c "trap 'sleep 6; exit 0' TERM; while :; do sleep 0.1; done"
stopwaitsecs=20
[program:c]
command=sleep 1000
autostart=false
X
up
reach b RUNNING
ctl stop b >/dev/null &
reach b STOPPING
said=$(ctl start b c | tr '\n' ' ')
is c 'RUNNING|STARTING' && ! grep -q 'Unknown result' <<<"$said" && right "start b c says: $said"
wrong "start b c says '$said', and c is $(state c)"
