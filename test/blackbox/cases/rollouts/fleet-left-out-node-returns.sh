#!/bin/bash
# A node that apply has left out returns during the roll-out, while two managed processes are down. The process that may run
# anywhere must start with the new set. The other one is pinned to the returning node, and apply must say that it is untested.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31990 nodes=2
for n in 1 2; do fleet_node $n </dev/null; done
mkdir "$d/set"
rule() { echo "<program name='$1'><start_sequence>1</start_sequence><identifiers>$2</identifiers></program>"; }
echo "<root><application name='shop'><start_sequence>1</start_sequence><programs>$(rule free n2,n1)$(rule pinned n2)</programs></application></root>" >"$d/set/rules.xml"
# write_set VERSION: the program gate cannot stop while the file hold exists, and so holds the roll-out up.
write_set() {
	printf '[program:%s]\ncommand=sleep 100%s\nautostart=false\n' free "$1" pinned "$1"
	printf '[group:shop]\nprograms=free,pinned\n'
	printf '[program:gate]\ncommand=sh %s %s\nstopwaitsecs=600\n' "$d/gate" "$1"
} >"$d/set/shop.conf"
echo "trap 'while [ -e $d/hold ]; do sleep 0.2; done; exit' TERM; while :; do sleep 0.2; done" >"$d/gate"
has_state() { at "$1" status "$2" | grep -qw "$3"; }
write_set 1
cluster
ends_with 0 'set 1 is in use' at 1 apply --yes --soak 0 "$d/set"
has_state 2 shop:free RUNNING || untried "shop:free does not run on n2"
at 2 shutdown >/dev/null
wait "$node2"
soon eval 'at 1 nodes | grep -q "^n2 *STOPPED" && at 1 sstate | grep -q OPERATION' || untried "n1 does not notice the shutdown"

write_set 2
touch "$d/hold"
at 1 apply --yes --soak 0 --without-missing "$d/set" >"$d/applied" 2>&1 &
apply=$!
soon has_state 1 gate STOPPING || untried "the roll-out does not begin: $(<"$d/applied")"
start 2
soon settled || untried "n2 does not return"
rm "$d/hold"
wait "$apply" || wrong "apply fails: $(<"$d/applied")"
has_state 1 shop:free RUNNING || wrong "shop:free does not run on n1: $(<"$d/applied")"
[ "$(grep -o 'shop:.* runs on n2, which is left out' "$d/applied")" = 'shop:pinned runs on n2, which is left out' ] ||
	wrong "apply does not warn about exactly the pinned process: $(<"$d/applied")"
right "one process has the new set, and apply warns about the other"
