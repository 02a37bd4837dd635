#!/bin/bash
# The unit has SystemCallFilter=@system-service and SystemCallErrorNumber=EPERM, which refuses ptrace. minfds=4000 should
# still raise the limit of open files of the programs, as it does under Supervisor. CONTROL=1 refuses another call.
. "$(dirname "$0")/../lib.bash"
[ "$(ulimit -Hn)" -gt 4100 ] || skip "needs a hard limit of more than 4100 open files"
conf 'minfds=4000' <<X
[program:db]
command=sh -c 'ulimit -Sn >$d/limit; exec sleep 1000'
X
call=ptrace
[ -z "$CONTROL" ] || call=acct
ulimit -Sn 1024
python3 "$(dirname "$0")/_seccomp.py" errno $call "$SUPERVISORD" -n -c "$d/s.conf" >>"$d/out" 2>&1 &
daemons+=($!)
soon test -s "$d/limit" || timed_out "the program does not start: $(tail -n 1 "$d/out")"
[ "$(cat "$d/limit")" -ge 4000 ] && right "the program may open $(cat "$d/limit") files"
wrong "with minfds=4000 the program may open only $(cat "$d/limit") files"
