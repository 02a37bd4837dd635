#!/bin/bash
# A manual task with replicas=1 resets a database. "restart all" must not run it, on whichever node it is typed. With
# CONTROL=1, the user restarts only the worker.
. "$(dirname "$0")/../lib.bash"
nodes=2
. "$(dirname "$0")/../apps.bash"
members <<X
[program:worker]
command=$d/probe
replicas=2
[program:reset]
command=$d/probe job=1
autostart=false
autorestart=false
replicas=1
X
form
await "the workers do not start" runs worker 2
sleep 2
name=all
[ -z "$CONTROL" ] || name=worker
for n in 1 2; do sv $n restart $name >"$d/said" 2>&1; done
sleep 3
! seen job reset || wrong "'restart all' has run the manual task reset $(events job reset | wc -l) times, although nobody has named it"
await "the workers do not return" runs worker 2
right "the task has not run"
