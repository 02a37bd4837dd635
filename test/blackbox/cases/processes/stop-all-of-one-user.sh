#!/bin/bash
# The user alice may operate only web, and runs "supervisorctl stop all". After the next start of the daemon
# (restore_state=true) the programs of the other users should run as before.
. "$(dirname "$0")/../lib.bash"
conf restore_state=true <<'X'
[user:alice]
password=secret
role=operate
programs=web
[program:web]
command=sleep 1000
startsecs=0
[program:db]
command=sleep 1000
startsecs=0
X
up
reach db RUNNING
ctl -u alice -p secret stop all >/dev/null
is db RUNNING || wrong "alice could stop db"
ctl reload >/dev/null
sleep 1.5
soon answers
soon is db RUNNING && right "db runs after the reload"
wrong "alice stopped web only, and after the reload db is $(state db)"
