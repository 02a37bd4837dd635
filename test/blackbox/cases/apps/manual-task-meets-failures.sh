#!/bin/bash
# A task that is started during a deploy never runs a version that is then withdrawn. A task that fails halts the
# restart of no other task, and its failure outlasts a reboot.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
task() {
	printf '%s\n' "[program:$1]" "command=sh -c 'echo $v >>$d/flags/$1; test ! -e $d/break-$1 && exec sleep 600'" \
		autostart=false autorestart=false startsecs=3
}
for v in v1 v2; do
	{
		printf '%s\n' '[app:shop]' '[program:web]' command=./bin/web
		task first
		task second
	} | app $v
done
bare
must 0 ship 1 v1
ship 1 v2 --soak 60 >/dev/null 2>&1 &
deploy=$!
await "web does not get version 2" runs web 1 v2
await "the task does not get version 2" told 1 "first['replicas'][0]['version'] == 2"
sv 1 start shop:first shop:second >"$d/start" 2>&1 &
start=$!
await "the task does not wait" told 1 "'roll-out' in first['replicas'][0]['reason']"
kill -9 "$(pid_of web)"
wait "$deploy" && wrong "the deploy has not failed"
wait "$start" || wrong "the start has failed: $(<"$d/start")"
now "the task has not run once on version 1" test "$(xargs <"$d/flags/first")" = v1

touch "$d/break-first"
must 7 sv 1 restart shop:first shop:second
now "the other task was not restarted" test "$(xargs <"$d/flags/second")" = 'v1 v1'

off 1
form
await "the failure is forgotten" told 1 "shop['state'] == 'degraded' and 'has failed' in first['replicas'][0]['reason']"
must 0 ship 1 v2
must 0 sv 1 stop shop:first
await "the failure outlasts a stop" told 1 "shop['state'] == 'ok'"
now "the failed run was repeated" test "$(xargs <"$d/flags/first")" = 'v1 v1'
right "no failure has added, cancelled or hidden a run"
