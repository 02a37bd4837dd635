#!/bin/bash
# A set raises numprocs of a program that the cluster runs from 1 to 2. Both processes must run afterwards.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31720 nodes=2
mkdir "$d/set"
for n in 1 2; do fleet_node $n </dev/null; done
cluster
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program pattern='web'><start_sequence>1</start_sequence>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>"
mv "$d/rules.xml" "$d/set/"
printf '[group:shop]\nprograms=web\n[program:web]\ncommand=sleep 1000\nautostart=false\n' >"$d/set/a.conf"
at 1 apply "$d/set" --yes --soak 0 >/dev/null
soon eval 'at 1 status shop:web | grep -q RUNNING' || untried "web does not run on n1"
if [ "$CONTROL" ]; then echo environment=A=1; else printf 'numprocs=2\nprocess_name=web_%%(process_num)d\n'; fi >>"$d/set/a.conf"
ends_with 0 'set 2 is in use' at 1 apply "$d/set" --yes --soak 1
expected=2
[ -z "$CONTROL" ] || expected=1
all_run() { [ "$(copies)" = "$expected" ]; }
soon all_run || wrong "web has $(copies) of $expected processes"
right "web runs after the apply"
