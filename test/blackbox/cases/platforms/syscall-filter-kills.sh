#!/bin/bash
# The unit has SystemCallFilter=@system-service, which answers ptrace with SIGSYS. No process of the daemon should die of
# that at a plain start: before Linux 5.16, the daemon would die with it. CONTROL=1 refuses another call.
# needs: strace
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:web]\ncommand=sleep 1000'
call=ptrace,pidfd_getfd
[ -z "$CONTROL" ] || call=acct
ulimit -c 0
ulimit -Sn 1024
strace -f -o "$d/trace" -e trace=none \
	python3 "$(dirname "$0")/_seccomp.py" kill $call "$SUPERVISORD" -n -c "$d/s.conf" >>"$d/out" 2>&1 &
daemons+=($!)
soon is web RUNNING || timed_out "the daemon does not start: $(tail -n 1 "$d/out")"
ctl shutdown >/dev/null
soon test ! -e "$d/d.pid"
grep -q SIGSYS "$d/trace" && wrong "a process has made a forbidden call: $(grep -m 1 SIGSYS "$d/trace")"
right "the daemon starts without a forbidden call"
