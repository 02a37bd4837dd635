#!/bin/bash
# Writes to the log of a program hang, as on an NFS mount whose server is gone (strace delays them). "stop" should end the program, as
# "shutdown" does. CONTROL=1 leaves the delay out.
# needs: root strace
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:web]
command=sh -c "trap 'echo >$d/stopped; exit' TERM; while :; do echo x; sleep 0.2; done"
stdout_logfile=$d/web.log
stopwaitsecs=2
X
up
reach web RUNNING
if ! ((CONTROL)); then
	calls=write,writev,pwrite64,splice
	strace -f -qq -o /dev/null -p "$pid" -P "$d/web.log" -e trace=$calls -e inject=$calls:delay_enter=40s 2>/dev/null &
	daemons=("$!" "$pid")
	still() {
		local size
		size=$(stat -c %s "$d/web.log")
		sleep 1.5
		[ "$size" = "$(stat -c %s "$d/web.log")" ]
	}
	soon 12 still || skip "strace cannot attach here"
fi
timeout 15 "$SUPERVISORCTL" -c "$d/s.conf" stop web >"$d/stop" 2>&1
soon 5 test -e "$d/stopped" && right "the program got its stop signal"
wrong "the program got no stop signal: $(tail -n 1 "$d/stop")"
