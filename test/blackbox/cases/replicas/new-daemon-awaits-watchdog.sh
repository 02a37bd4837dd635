#!/bin/bash
# Both daemons are killed and started again at once. The watchdogs are still stopping the slow children of scripts. The
# new daemons must wait for those, and must not send a second stop signal.
# weight: 2
. "$(dirname "$0")/../lib.bash"
nodes=2
. "$(dirname "$0")/../apps.bash"
script "$d/slow" "trap 'echo TERM >>$d/flags/\$CASE_NODE' TERM; touch $d/flags/\$CASE_NODE
until [ -e $d/flags/done ]; do sleep 0.1; done 2>/dev/null"
script "$d/run" "[ ! -e $d/flags/done ] || exec $d/probe
[ ! -e $d/flags/\$CASE_NODE ] || echo \$CASE_NODE >>$d/twice
$d/slow >/dev/null 2>&1; echo ended"
members <<X
[program:worker]
command=$d/run
replicas=2
autorestart=unexpected
stopwaitsecs=100
X
form
for n in 1 2; do
	await "n$n has no replica" test -e "$d/flags/n$n"
	await "n$n has no watchdog" pgrep -P "$(daemon "$n")" -f failover-watchdog
done
kill -STOP "$(daemon 1)" "$(daemon 2)"
{ kill -9 "$(daemon 1)" "$(daemon 2)" && wait "$(daemon 1)" "$(daemon 2)"; } 2>/dev/null
for n in 1 2; do await "the child on n$n gets no stop signal" test -s "$d/flags/n$n"; done
boot 1 2
for n in 1 2; do await "n$n does not answer" sv "$n" pid; done
soon 6 test -s "$d/twice"
once
touch "$d/flags/done"
await "the replicas do not start again" runs worker 2
[ "$(cat "$d"/flags/n[12] | wc -l)" = 2 ] || wrong "a child got a second stop signal"
right "the new daemons have waited for the stops of the watchdogs"
