#!/bin/bash
# An app on one server has a quick, a failing and a slow manual task. Each start should be one run, which no deploy,
# rollback, upgrade or reboot repeats. A running task should outlast a deploy, even one that removes its program.
# A task that becomes a worker should start, unless a user has stopped it, and the deploy should say which.
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
task() { printf '%s\n' "[program:$1]" "command=sh -c 'echo $1-$v >>$d/flags/runs; $2'" autostart=false autorestart=false "$3"; }
for v in v1 v2 v3; do
	{
		printf '%s\n' '[app:shop]' '[program:web]' command=./bin/web
		task quick true startsecs=30
		task bad "test -e $d/fixed" startsecs=30
		[ $v = v3 ] || task slow "until [ -e $d/end ]; do sleep 0.1; done"
	} | app $v
done
{
	echo '[app:shop]'
	printf '[program:%s]\ncommand=./bin/web\n' web quick bad
} | app workers
# ran RUNS: exactly these runs have begun since the last call.
has_runs() { [ "$(sort "$d/flags/runs" | xargs)" = "$1" ]; }
ran() {
	soon has_runs "$1" || wrong "line ${BASH_LINENO[0]}: the runs are '$(xargs <"$d/flags/runs")', not '$1'"
	: >"$d/flags/runs"
}
bare
must 0 ship 1 v1
must 0 sv 1 start shop:quick
now "a task that has succeeded is a problem" told 1 'shop["state"] == "ok" and quick["replicas"][0]["state"] == "EXITED"'
must 7 sv 1 start shop:bad
now "a task that has failed is no problem" told 1 'shop["state"] == "degraded"'
must 0 sv 1 start shop:slow
ran 'bad-v1 quick-v1 slow-v1'
must 0 sv 1 scale shop:quick=2
must 0 sv 1 scale shop:quick=0
must 1 sv 1 start shop:quick
must 1 sv 1 restart shop:quick
must 1 sv 1 restart --rolling shop:quick
must 0 sv 1 scale shop:quick=1

slow=$(sv 1 pid shop:slow_0)
must 0 ship 1 v2
must 0 sock 1 upgrade "$SUPERVISORD"
must 0 sv 1 rollback shop
must 0 ship 1 v2
now "a roll-out has ended the run" alive "$slow"
ran ''
must 0 sv 1 restart shop:slow
ran slow-v2
touch "$d/fixed"
must 0 sv 1 restart 'shop:*'
ran 'bad-v2 quick-v2 slow-v2'

off 1
form
await "the app does not return" runs web 1
await "the tasks do not return" told 1 'shop["state"] == "ok" and all(p["replicas"][0]["node"] for p in shop["programs"])'
ran ''
must 0 sv 1 start all
ran ''
must 0 sv 1 start 'shop:*'
ran 'bad-v2 quick-v2 slow-v2'

slow=$(sv 1 pid shop:slow_0)
must 0 ship 1 v3
grep -q 'slow_0 is a running manual task' <<<"$said" || wrong "deploy does not name the run: $said"
now "the removal of the program has ended the run" alive "$slow"
touch "$d/end"
await "the removed task stays" told 1 'len(shop["programs"]) == 3'
rm "$d/end"
must 0 sv 1 rollback shop
must 0 sv 1 start shop:slow
ran slow-v2
slow=$(sv 1 pid shop:slow_0)
must 0 sv 1 stop shop:bad
must 0 ship 1 workers --soak 0
grep -q 'earlier stop of shop:bad' <<<"$said" || wrong "deploy hides the stop: $said"
! grep -E 'quick_0 was|stop of shop:quick' <<<"$said" || wrong "deploy claims to skip the new worker"
await "the wrong workers run" named '(quick|bad)' quick_0
must 0 sv 1 undeploy shop --yes
now "the run outlasts the app" dead "$slow"
ran ''
right "each start was one run"
