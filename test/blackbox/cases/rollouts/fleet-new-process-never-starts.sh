#!/bin/bash
# A set has a managed application with two workers. The next set has three. After apply the third must run, or apply must say that it does
# not. CONTROL=1 has three in the first set.
. "$(dirname "$0")/../lib.bash"
port=31180 nodes=2
for n in 1 2; do
	node $n </dev/null
	sed -i 's/^\[supervisord\]/&\nfleet=true/' "$d/$n/s.conf"
done
mkdir "$d/set"
echo "<root><application name='shop'><start_sequence>1</start_sequence><programs><program pattern='worker_'><start_sequence>1</start_sequence></program></programs></application></root>" >"$d/set/rules.xml"
workers() { printf '[group:shop]\nprograms=worker\n[program:worker]\ncommand=sleep 1000\nautostart=false\nprocess_name=worker_%%(process_num)d\nnumprocs=%s\n' "$1" >"$d/set/shop.conf"; }
running() { [ "$(at 1 sstatus | grep -c ' RUNNING ')" = "$1" ]; }
first=2
[ "$CONTROL" ] && first=3
cluster
workers $first
at 1 apply --yes --soak 0 "$d/set" >/dev/null
soon running $first || untried "the first set does not run"
workers 3
said=$(at 1 apply --yes --soak 0 "$d/set")
status=$?
soon running 3 && right "three workers run"
[ $status != 0 ] || grep -iE 'warning|not (be )?start|start_process' <<<"$said" | grep -q worker && right "apply says so: $(tail -n 2 <<<"$said" | xargs)"
wrong "apply ends with 0 and '$(tail -n 1 <<<"$said")', worker_2 stays STOPPED, and doctor says: $(at 1 doctor | head -n 1)"
