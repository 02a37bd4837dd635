#!/bin/bash
# A daemon is upgraded in place, which must stop nothing, and then killed. The replicas that fail over must end: by their
# stop signal, with the children of a script, and by SIGKILL only after stopwaitsecs. The other programs must serve on.
# weight: 2
. "$(dirname "$0")/../lib.bash"
nodes=2
. "$(dirname "$0")/../apps.bash"
script "$d/run" "$d/probe linger=1"$'\necho ended'
script "$d/talk" "trap 'echo bye; touch $d/flags/said-bye; exit' TERM; sleep 1000 & wait"
members <<X
[program:script]
command=$d/run
replicas=2
[program:stubborn]
command=$d/probe linger=1000
replicas=2
stopwaitsecs=2
[program:talker]
command=$d/talk
replicas=2
[program:agent]
command=$d/probe each
replicas=all
[program:full]
command=$d/probe
replicas=2
max_per_node=1
[program:plain]
command=$d/probe each
X
form
for name in script stubborn agent full plain; do await "$name does not start" on $name "n1 n2"; done
watchdog() { pgrep -P "$(daemon "$1")" -f failover-watchdog; }
await "n1 has no watchdog" watchdog 1
before=$(live) old=$(watchdog 1)
must 0 sock 1 upgrade
complete
await "the watchdog of the previous binary stays" dead "$old"
now "the upgrade has stopped a program" kept "$before"
staying=$(
	live 'agent'
	live full
	live plain
)
crash=$(date +%s.%N)
{ kill -9 "$(daemon 1)" && wait "$(daemon 1)"; } 2>/dev/null
await "the replicas of n1 run on" on stubborn "n2 n2"
awk -v crash="$crash" -v now="$(date +%s.%N)" 'BEGIN {exit now - crash < 2}' || wrong "SIGKILL came before stopwaitsecs"
await "the child of the script runs on" on script "n2 n2"
now "the child of the script had no time to stop" seen gone script
now "a replica died when it wrote during its stop" test -e "$d/flags/said-bye"
now "a program without a failover was stopped" kept "$staying"
await "n2 keeps a watchdog although it has no peer" eval '! watchdog 2'
right "only the replicas that fail over have ended with their daemon"
