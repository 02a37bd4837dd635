#!/bin/bash
# A run begins on a version that then fails. The run must go on with its files, and the next one uses the old version.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
for v in v1 v2; do
	app $v <<<$'[app:shop]\n[program:billing]\ncommand=./bin/web job=600\nschedule=0 3 29 2 *\n[program:web]\ncommand=./bin/web'
done
bare
must 0 ship 1 v1
ship 1 v2 --soak 60 >"$d/deploy" 2>&1 &
deploy=$!
await "web does not get version 2" runs web 1 v2
await "the job does not get version 2" told 1 "billing['replicas'][0]['version'] == 2"
must 0 sv 1 start shop:billing
await "the job does not begin" seen job billing
run=$(events job billing | cut -d' ' -f6)
folder=$(fact "$run" cwd)
kill -9 "$(pid_of web)"
wait "$deploy" && wrong "the deploy has not failed"
grep -q 'billing_0 is a running job' "$d/deploy" || wrong "deploy does not name the run: $(tail -n 4 "$d/deploy" | paste -sd' ')"
must 0 ship 1 v1
now "the rollback has ended the run" alive "$run"
now "the folder of the run is gone" test -e "$folder/bin/web"
mark
must 0 sv 1 restart shop:billing
await "the next run does not use the version in use" grep -q 'job billing_0 n1 v1' "$d/events"
await "the folder of the failed version stays" test ! -e "$folder"
right "the run has outlasted its version"
