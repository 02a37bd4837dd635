#!/bin/bash
# In a cluster, a run outlasts a failed deploy, the pruning of folders, the removal of its job, and the change of its
# job into a manual task. stop and undeploy end it. A deploy warns of a stop that has outlived its job.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
web=$'[app:shop]\nkeep=1\n[program:web]\nready_check=log:ready\ncommand=./bin/web'
job=$'command=./bin/web job=600\nschedule=0 3 29 2 *'
jobs=$'\n[program:billing]\n'$job$'\n[program:report]\n'$job
app v1 <<<"$web$jobs"
app bad <<<"$web fail_on=all$jobs"
task=$'command=./bin/web job=600\nautostart=false\nautorestart=false'
app tasks <<<"$web"$'\n[program:billing]\n'"$task"$'\n[program:report]\n'"$task"
app bare <<<"$web"
run_of() { events job "$1" | tail -n 1 | cut -d' ' -f6; }
bare
must 0 ship 1 v1
must 0 sv 1 start shop:billing shop:report
await "the jobs do not begin" seen job '' 2
billing=$(run_of billing) report=$(run_of report)
must 1 ship 1 bad
for _ in 1 2 3; do
	must 0 ship 2 bare --soak 0
	grep -q 'billing_0 is a running job' <<<"$said" || wrong "deploy does not name the run: $said"
done
now "a deploy has ended the run" alive "$billing"
now "the folder of the run is gone" test -e "$(fact "$billing" cwd)/bin/web"
await "apps does not show the run" told 3 "shop['state'] == 'ok' and billing['replicas'][0]['pid'] == $billing"
must 0 sv 3 stop shop:billing_0
now "stop has not ended the run" dead "$billing"
await "the removed job stays" told 3 "len(shop['programs']) == 2"
must 0 ship 1 v1
now "the return of the job has ended its run" alive "$report"
[ "$(grep -o 'earlier stop of [^ ]*' <<<"$said")" = 'earlier stop of shop:billing' ] || wrong "deploy hides the stop: $said"

must 0 sv 1 start shop:billing
await "the job does not begin" seen job billing 2
billing=$(run_of billing)
must 0 ship 1 tasks --soak 0
now "the change into a task has ended the run" alive "$billing"
must 0 sv 2 restart shop:billing_0
now "restart has not ended the job's run" dead "$billing"
await "the task does not run" seen job billing 3
must 0 sv 1 rollback shop --soak 0
now "the rollback has ended the run" alive "$report"
must 0 sv 2 undeploy shop --yes
now "undeploy has not ended the run" dead "$report"
once
right "the runs ended only on request"
