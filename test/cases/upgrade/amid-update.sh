#!/bin/bash
# "supervisorctl update" adds a group with many processes, and an upgrade in place (apt, say) begins meanwhile. All
# processes of the group should run in the end.
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:one]\ncommand=sleep 1000\nstartsecs=0'
up
reach one RUNNING
cat >>"$d/s.conf" <<'X'
[program:many]
command=sleep 1000
process_name=%(program_name)s_%(process_num)04d
numprocs=200
startsecs=0
stdout_logfile=NONE
stderr_logfile=NONE
rlimit_nofile=100
nice=1
X
running() { ctl status 'many:*' | grep -c RUNNING; }
ctl update >"$d/update" &
update=$!
soon 10 eval '[ $(running) -gt 2 ]'
ctl upgrade >/dev/null
wait $update
soon 6 eval '[ $(running) = 200 ]' && right "all processes run"
ctl update >/dev/null
sleep 1
[ "$(running)" = 200 ] && right "all processes run after one more update"
wrong "$(running) of 200 processes run, also after one more update. The first one said: $(tail -n 1 "$d/update")"
