#!/bin/bash
# A set has a managed application with two workers. The next set has three. After apply the third must run. CONTROL=1
# has three in the first set.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31180 nodes=2
for n in 1 2; do fleet_node $n </dev/null; done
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
result='started shop:worker_2.*set 2 is in use'
[ -z "$CONTROL" ] || result='all nodes have these files already'
ends_with 0 "$result" at 1 apply --yes --soak 0 "$d/set"
soon running 3 || wrong "worker_2 does not run, and doctor says: $(at 1 doctor | head -n 1)"
right "three workers run"
