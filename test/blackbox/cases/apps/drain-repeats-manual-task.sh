#!/bin/bash
# A manual task runs on a node that is drained. The drain should wait for its end, and no other node should run it again.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
app v1 <<<"[app:shop]
[program:web]
command=./bin/web
replicas=2
[program:task]
command=sh -c 'echo run >>$d/flags/runs; until [ -e $d/end ]; do sleep 0.1; done'
autostart=false
autorestart=false
startsecs=0"
members </dev/null
form
must 0 ship 1 v1
must 0 sv 1 start shop:task
await "the task does not start" test -s "$d/flags/runs"
holder=$(sv 1 apps shop | grep task_0 | grep -oE '\bn[12]\b' | head -n 1)
sv 1 drain "$holder" >"$d/drain" 2>&1 &
drain=$!
other=n$((3 - ${holder#n}))
await "the drain does not move web" on web "$other $other"
sleep 3 # A drain that does not wait for the task ends in this time.
alive "$drain" || wrong "the drain has ended while the task runs: $(cat "$d/drain")"
touch "$d/end"
wait "$drain" || wrong "the drain has failed: $(cat "$d/drain")"
[ "$(wc -l <"$d/flags/runs")" = 1 ] || wrong "the task has run again"
right "the drain has waited for the only run of the task"
