#!/bin/bash
# The daemon runs in a terminal, one program does not end, and the user presses Ctrl-C a second time. The daemon should
# kill the program and end, as docker compose, foreman and circus do.
# Sources: circus-tent/circus#167, just-containers/s6-overlay#586
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:a]
command=/bin/bash -c "trap : TERM INT; while :; do sleep 0.1; done"
stopwaitsecs=25
X
up
reach a RUNNING
kill -INT "$pid"
sleep 1.5
kill -INT "$pid"
soon 6 eval '! kill -0 $pid' && right "the daemon ends at the second Ctrl-C"
wrong "6 s after the second Ctrl-C the daemon still waits: $(grep -a 'to die' "$d/d.log" | tail -n 1 | cut -d' ' -f4-)"
