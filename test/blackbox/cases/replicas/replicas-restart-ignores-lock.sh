#!/bin/bash
# restart_application waits for the update lock of a replica, here in the folder of its process, and then restarts it.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
for n in 1 2; do
	member $n <<X
[rest:device]
port=127.0.0.1:$((port + 10 + n))
apis=device
[device]
inject_env=true
lock_dir=$d/$n/locks
[program:web]
command=$d/probe
replicas=1
X
done
form
soon "$PATIENCE" runs web 1 || untried "web does not run"
before=$(live)
lock=$(dirname "$(fact "$(pid_of web)" SUPVISORS_UPDATE_LOCK)")/web_0/updates.lock
mkdir "${lock%/*}" || untried "the lock has no folder"
touch "$lock"
quiet 2 "the lock has stopped web"
sv 1 restart_application CONFIG web >out 2>&1 &
restart=$!
quiet 2 "restart_application stopped web while it held its update lock"
now "restart_application stopped web while it held its update lock" kept "$before"
rm "$lock"
wait $restart || wrong "restart_application fails after the lock was released: $(tail -n 1 out)"
! kept "$before" || wrong "web was not restarted"
await "web does not run again" runs web 1
right "web kept running until it released its lock"
