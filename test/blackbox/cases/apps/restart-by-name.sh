#!/bin/bash
# The bare name of an app works for start, stop and restart. The restart goes replica by replica, and leaves jobs and stopped replicas alone.
# The history records a failed restart as failed. Replicas that are named one by one share the budget.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
printf '%s\n' '[app:shop]' '[program:web]' command=./bin/start replicas=3 'ready_check=log:^ready' startretries=0 retry_fatal=0 \
	'[program:report]' 'command=./bin/web job' 'schedule=0 3 29 2 *' | app v1
script v1/bin/start "[ ! -e $d/flags/wrong ] || exit 3; exec ./bin/web"
bare
must 0 ship 1 v1
must 0 sv 1 stop shop
now "stop has left replicas" named web ""
must 0 sv 1 start shop
now "start has missed replicas" runs web 3
post() { curl -sSf --noproxy '*' -m 60 -u ops:case-password -X POST "http://127.0.0.1:$((port + 1))/$1"; }
must 0 post supervisor/stopProcess/shop
now "stopProcess has left replicas" named web ""
must 0 post supvisors/start_process/CONFIG/shop
now "start_process has missed replicas" runs web 3
in_turn() {
	mark
	must 0 "$@"
	seen up web 3 || wrong "$* has missed replicas: $said"
	[ "$(most_down web)" = 1 ] || wrong "$*: $(most_down web) replicas were down at once"
}
in_turn sv 1 restart shop:web_0 'shop:web_[12]'
in_turn post supvisors/restart_process/CONFIG/shop:web
must 0 sv 1 stop shop:web_2
! seen job || wrong "start has run the job"
mark
must 0 sv 1 restart shop
now "restart has started a stopped replica" runs web 2
seen up web 2 || wrong "restart has missed replicas: $said"
[ "$(most_down web)" = 1 ] || wrong "$(most_down web) replicas were down at once"
! seen job || wrong "restart has run the job"
mark
must 0 sv 1 restart --rolling shop:web
now "the rolling restart has started a stopped replica" runs web 2
seen up web 2 || wrong "the rolling restart has missed replicas: $said"
touch flags/wrong
must '1|7' sv 1 restart shop
recorded() { sv 1 history -o json | grep restart_replicas | tail -n 1 | grep -qE 'ABNORMAL_TERMINATION|STILL_RUNNING'; }
await "the history does not record the failure" recorded
last=$(live web)
must '1|7' sv 1 restart "shop:$(field 1 web)"
[[ $said == *"use stop and then start"* ]] || wrong "the refusal names no remedy: $said"
now "restart has stopped the last replica that serves" kept "$last"
right "the app restarts in turn, and the failure is recorded"
