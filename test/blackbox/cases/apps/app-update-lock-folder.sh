#!/bin/bash
# A deployed app can create the file that SUPVISORS_UPDATE_LOCK names. The next deploy waits for that lock, and says so.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
member 1 <<X
[rest:device]
port=127.0.0.1:$((port + 11))
apis=device
[device]
inject_env=true
lock_dir=$d/1/locks
X
form
for version in v1 v2; do app $version <<<$'[app:shop]\n[program:web]\ncommand=./bin/web'; done
must 0 ship 1 v1
soon "$PATIENCE" runs web 1 || untried "web does not run"
lock=$(fact "$(pid_of web)" SUPVISORS_UPDATE_LOCK) || wrong "web has no SUPVISORS_UPDATE_LOCK"
touch "$lock" || wrong "the app cannot take its update lock"
ship 1 v2 >out 2>&1 &
deploy=$!
await "the deploy does not say that it waits for the lock" grep -q 'waiting for shop to release its update lock' out
now "the deploy has not waited for the lock" runs web 1 v1
rm "$lock"
wait $deploy || wrong "the deploy fails after the lock was released: $(tail -n 1 out)"
now "the new version does not run" runs web 1 v2
right "the app took its lock, and the deploy reported its wait"
