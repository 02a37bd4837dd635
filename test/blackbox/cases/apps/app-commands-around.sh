#!/bin/bash
# prepare, prepare_once and after: where, how often, in which order and with which environment. The output of prepare shows while it runs.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
for v in v1 v2 v3; do
	app $v <<X
[app:shop]
environment=DATABASE="orders"
prepare=./bin/step prepare
prepare_once=./bin/step migrate
after=./bin/step after
[program:web]
command=./bin/web
replicas=3
X
	script "$d/$v/bin/step" "echo \"\$1 $v \$DATABASE \$SUPERVISOR_RELEASE \$(grep -c ' up .* $v ' $d/events)\" >>$d/flags/steps
case \$1-$v in
prepare-v1) echo 'fetching 42 packages'; for i in \$(seq 300); do [ -e $d/flags/go ] && break; sleep 0.1; done;;
after-v2) echo 'the cache is not warm'; exit 1;;
prepare-v3) echo 'no such package: leftpad' >&2; echo 'see the log'; exit 1;;
esac"
done
bare
{
	ship 2 v1 >"$d/deploy.out" 2>&1
	echo $? >"$d/deploy.end"
} &
soon eval "grep -q 'fetching 42 packages' $d/deploy.out || [ -s $d/deploy.end ]"
grep -q 'fetching 42 packages' "$d/deploy.out" && [ ! -e "$d/deploy.end" ] || wrong "deploy does not show the output of prepare while it runs: $(tail -n 1 "$d/deploy.out")"
touch "$d/flags/go"
await "the first deploy does not end with 0" grep -qx 0 "$d/deploy.end"
steps() { [ "$(grep " $1 " "$d/flags/steps" | paste -sd,)" = "$(printf "%s $1 orders $2 %s\n" prepare 0 prepare 0 prepare 0 migrate 0 after 3 | paste -sd,)" ]; }
soon steps v1 1 || wrong "the steps, with version, variable, number and replicas up, were: $(paste -sd, "$d/flags/steps")"
ends_with 1 'version 2 of shop is in use, but the after command has failed' ship 1 v2
grep -q 'the cache is not warm' <<<"$said" || wrong "deploy does not report that the command 'after' has failed"
now "the steps of the second deploy are not right" steps v2 2
quiet 3 "the failure of 'after' rolls back"
now "the failure of 'after' has rolled back" runs web 3 v2
before=$(live)
must 1 ship 3 v3
grep -q 'no such package: leftpad' <<<"$said" || wrong "deploy does not show why prepare failed: $(tail -n 1 <<<"$said")"
now "a failed prepare has restarted replicas" kept "$before"
! grep -qE '^(migrate|after) v3' "$d/flags/steps" || wrong "a later step has run after prepare had failed"
right "each command ran where and when it should, and its output was shown"
