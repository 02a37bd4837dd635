#!/bin/bash
# The unit has a system call filter that kills. The daemon should survive all that needs a forbidden call: taking over
# the socket of a program after a crash, an upgrade in place, and doctor.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:web]
command=sleep 1000
sockets=unix://$d/web.sock
startsecs=0
X
up
reach web RUNNING
kill -9 "$pid"
wait "$pid" 2>/dev/null
ulimit -c 0
python3 "$(dirname "$0")/_seccomp.py" kill pidfd_getfd,memfd_create "$SUPERVISORD" -n -c "$d/s.conf" >>"$d/out" 2>&1 &
daemons+=($!)
soon is web RUNNING || timed_out "the daemon does not start after a crash: $(tail -n 1 "$d/out")"
for command in upgrade doctor; do
	answer=$(ctl $command)
	answers || wrong "$command has killed the daemon"
	[[ $answer == *memfd_create* ]] || wrong "$command does not name the forbidden call: $answer"
done
right "the daemon survives, and names the forbidden call"
