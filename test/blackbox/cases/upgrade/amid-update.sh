#!/bin/bash
# "supervisorctl update" adds a group with many processes, and an upgrade in place (apt, say) begins meanwhile. All
# processes of the group should run in the end.
# heavy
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
soon eval '[ $(running) -gt 2 ]' || untried "the update starts nothing"
said=$(ctl upgrade) || wrong "the upgrade fails: $said"
wait $update
soon eval '[ $(running) = 200 ]' && right "all processes run"
wrong "$(running) of 200 processes run. The update said: $(tail -n 1 "$d/update")"
