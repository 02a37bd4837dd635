#!/bin/bash
# A set raises numprocs of a program that the cluster runs from 1 to 2. The program must run afterwards, in the new form or in the old one.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
member() {
	node "$@"
	sed -i 's/^\[supervisord\]/&\nfleet=true/' "$d/$1/s.conf"
}
port=31720 nodes=2
mkdir "$d/set"
for n in 1 2; do member $n </dev/null; done
cluster
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program pattern='web'><start_sequence>1</start_sequence>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>"
mv "$d/rules.xml" "$d/set/"
printf '[group:shop]\nprograms=web\n[program:web]\ncommand=sleep 1000\nautostart=false\n' >"$d/set/a.conf"
copies() { for n in $(seq "$nodes"); do at "$n" status; done | grep -cE '^shop:web.* (RUNNING|STARTING)'; }
at 1 apply "$d/set" --yes --soak 0 >/dev/null
soon eval 'at 1 status shop:web | grep -q RUNNING' || untried "web does not run on n1"
if [ "$CONTROL" ]; then echo environment=A=1; else printf 'numprocs=2\nprocess_name=web_%%(process_num)d\n'; fi >>"$d/set/a.conf"
at 1 apply "$d/set" --yes --soak 1 >"$d/o"
status=$?
soon eval '[ "$(copies)" -gt 0 ]' && right "web runs after the apply (status $status)"
wrong "web runs on no node; apply ended with $status: $(tail -n 1 "$d/o")"
