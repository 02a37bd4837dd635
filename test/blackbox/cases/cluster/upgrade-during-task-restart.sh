#!/bin/bash
# A script restarts the two running replicas of a manual task without waiting. The node is upgraded while the first replica
# is still stopping. Both replicas must run again.
. "$(dirname "$0")/../lib.bash"
port=41895 nodes=1
cat >"$d/task" <<X
trap 'echo stops >>$d/runs; sleep 2; exit' TERM
echo begins >>$d/runs
while :; do sleep 0.1; done
X
node 1 <<X
[program:task]
command=sh $d/task
replicas=2
autostart=false
autorestart=false
startsecs=0
X
cluster
has_begun() { [ "$(grep -c begins "$d/runs")" = "$1" ]; }
touch "$d/runs"
at 1 start task >/dev/null && soon has_begun 2 || untried "the task does not start"

python3 -c 'import sys, xmlrpc.client as x; x.ServerProxy(sys.argv[1]).supvisors.restart_process(0, "task:task", "", False)' \
	"http://127.0.0.1:$((port + 1))" || untried "the restart is refused"
soon grep -q stops "$d/runs" || untried "the restart does not stop the task"
said=$(at 1 upgrade) || wrong "the upgrade fails: $said"
soon has_begun 4 || wrong "the task $(xargs <"$d/runs")"
right "both replicas have run again"
