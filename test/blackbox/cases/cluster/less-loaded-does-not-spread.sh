#!/bin/bash
# Two copies with LESS_LOADED and without expected_loading, as in the rules of docs/programs/rules.md. They must run on two
# nodes. CONTROL=1 gives them a load.
. "$(dirname "$0")/../lib.bash"
port=31200 nodes=2
rules "<application name='web'><start_sequence>1</start_sequence><starting_strategy>LESS_LOADED</starting_strategy><programs><program pattern='web_'><start_sequence>1</start_sequence>${CONTROL:+<expected_loading>10</expected_loading>}</program></programs></application>"
for n in 1 2; do node $n "rules_files=$d/rules.xml" <<'X'
[program:web]
command=sleep 1000
process_name=web_%(process_num)d
numprocs=2
autostart=false
X
done
cluster
soon eval '[ "$(at 1 sstatus | grep -c " RUNNING ")" = 2 ]' || untried "web does not run"
at 1 restart_application LESS_LOADED web >/dev/null
[ "$(at 1 status | grep -c ' RUNNING ')" = 1 ] || wrong "both copies run on one node, the other node is empty"
right "one copy on each node"
