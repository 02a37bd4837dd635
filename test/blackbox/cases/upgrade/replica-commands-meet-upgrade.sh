#!/bin/bash
# A script stops and starts the replicas of a standalone daemon, which is upgraded meanwhile. No command may claim that
# the daemon is shutting down.
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:web]
command=sleep 1000
replicas=2
startsecs=0
X
up
reach web RUNNING
until [ -e "$d/end" ]; do
	ctl stop web
	ctl start web
done >"$d/said" &
script=$!
for _ in 1 2 3 4 5 6; do ends_with 0 upgraded ctl upgrade; done
touch "$d/end"
wait "$script"
said=$(grep -E -m 1 'shutting down|SHUTDOWN_STATE|Unknown result code|no such' "$d/said") && wrong "a command says: $said"
right "no command has mistaken an upgrade for a shutdown"
