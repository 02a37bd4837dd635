#!/bin/bash
# A user has stopped a program, with restore_state=true. A set changes its environment. It must stay stopped, and the
# plan must say so.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/set"
conf $'fleet=true\nrestore_state=true' </dev/null
up
printf '[program:standby]\ncommand=sleep 1000\n' >"$d/set/a.conf"
ctl apply "$d/set" --yes --soak 0 >/dev/null
reach standby RUNNING
ctl stop standby >/dev/null
if [ "$CONTROL" ]; then echo '; a comment'; else echo environment=A=1; fi >>"$d/set/a.conf"
result='change: environment; stays stopped.*set 2 is in use'
[ -z "$CONTROL" ] || result='set 2 is in use'
ends_with 0 "$result" ctl apply "$d/set" --yes --soak 0
sleep 2
is standby STOPPED || wrong "standby is $(state standby)"
right "standby stays stopped"
