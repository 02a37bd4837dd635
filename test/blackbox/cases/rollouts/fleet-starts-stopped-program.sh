#!/bin/bash
# A user has stopped a program, with restore_state=true. A set changes its environment. It must stay stopped, or the plan must say that it starts.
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
ctl apply "$d/set" --yes --soak 0 >"$d/o"
sleep 2
is standby STOPPED && right "it stays stopped"
grep standby "$d/o" | grep -q start && right "the plan says that it starts"
wrong "it is $(state standby), and the plan said: $(grep standby "$d/o" | xargs)"
