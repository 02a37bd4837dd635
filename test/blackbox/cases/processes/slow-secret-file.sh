#!/bin/bash
# secret_env names a FIFO, as password managers create them, and its writer is late. Only the program that needs it
# should wait: the others should start, and SIGTERM should end the daemon and its programs.
. "$(dirname "$0")/../lib.bash"
mkfifo "$d/token"
conf <<X
[program:first]
command=/bin/sh -c 'trap "echo >$d/stopped; exit" TERM; echo >$d/first; while :; do sleep 0.1; done'
priority=1
[program:waits]
command=sleep 1000
secret_env=TOKEN:$d/token
priority=2
[program:third]
command=/bin/sh -c 'echo >$d/third; exec sleep 1000'
priority=3
X
"$SUPERVISORD" -n -c "$d/s.conf" >"$d/out" 2>&1 &
pid=$!
daemons+=("$pid")
soon test -e "$d/first" || timed_out "the program before it does not start"
soon 6 test -e "$d/third" || bad="the program after it does not start"
kill -TERM "$pid"
soon 8 test -e "$d/stopped" || bad+="${bad:+, and }8 s after SIGTERM no program has got its stop signal"
[ -z "$bad" ] && right "only one program waits"
wrong "one program waits for its secret: $bad"
