#!/bin/bash
# An app and a plain group each have a manual task. No start or restart of the whole should run it, in any interface, whereas its own name
# and Supervisor's shop:* do. A program that only has autostart=false still starts with its app.
# needs: curl
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
task=$'autostart=false\nautorestart=false\nstartsecs=0'
app v1 <<<"[app:shop]
[program:web]
command=./bin/web
[program:extra]
command=./bin/web
autostart=false
[program:reset]
command=./bin/web job=600
$task"
member 1 <<<"[rest:device]
port=127.0.0.1:$((port + 11))
apis=device
[device]
lock_dir=$d/1/locks
[group:plain]
programs=server,wipe
[program:server]
command=$d/probe
autostart=false
[program:wipe]
command=$d/probe job=600
$task"
member 2 </dev/null
post() { curl -sS --fail-with-body --noproxy '*' -m 60 -u ops:case-password -d "$3" "http://127.0.0.1:$(($1))$2"; }
task_pid() { sv 1 pid "$1" 2>&1 | grep -xE '[1-9][0-9]*'; }
# leaves_task COMMAND...: the command succeeds, and the tasks have the same pids afterwards.
leaves_task() {
	local before
	before=$(
		task_pid shop:reset_0
		task_pid plain:wipe
	)
	must 0 "$@"
	[ "$(
		task_pid shop:reset_0
		task_pid plain:wipe
	)" = "$before" ] || wrong "'$*' has started or stopped a manual task"
}
form
must 0 ship 1 v1
leaves_task post port+1 /supvisors/restart_application/CONFIG/shop
must 0 sv 1 stop shop
leaves_task sv 1 start shop
await "start shop has not started extra" runs extra 1
must 0 sv 1 stop shop
leaves_task post port+1 /supvisors/start_application/CONFIG/shop
leaves_task sv 1 start shop '!shop:web'
leaves_task post port+11 /v1/apps/plain/start
await "the device API has not started server" on server n1
seen job && wrong "a manual task has run: $(events job)"

must 0 sv 1 start shop:reset
await "the task does not start by its name" seen job reset
must 0 post port+11 /v2/applications/plain/start-service serviceName=wipe
await "start-service does not start the task" seen job wipe
leaves_task sv 1 restart shop
leaves_task post port+11 /v1/restart appId=plain
must 0 sv 1 stop shop:reset
must 0 sv 1 start 'shop:*'
await "shop:* does not start the task" seen job reset 2
right "the tasks run only when they are named"
