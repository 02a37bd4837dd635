#!/bin/bash
# "web" waits for "ledger", a slow program of an earlier application: first at the cold start, and then when both fail
# over. In both situations, "why" must name ledger on every node.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42450 nodes=3
rules "$(application base 1 "$(required ledger 1 n3,n1)" "$FAILOVER")
	$(application shop 2 "$(required web 1 n3,n2)" "$FAILOVER")"
configure < <(group base slow:ledger && group shop web)

names_ledger() { at "$1" why shop:web | grep -qw ledger; }
# check_why SITUATION N... asks these nodes while ledger is starting.
check_why() {
	local n
	soon happened 'start ledger' || untried "ledger does not start at the $1"
	for n in "${@:2}"; do
		soon names_ledger "$n" || wrong "at the $1, why on n$n says: $(at "$n" why shop:web | paste -sd' ')"
	done
	happened 'start web' && wrong "at the $1, web does not wait for ledger"
	release ledger
}
hold ledger
for n in 1 2 3; do start $n; done
check_why "cold start" 1 2 3
await_running base:ledger shop:web
happened 'start web n3' || untried "web does not start on n3: $(events)"

forget_events
hold ledger
crash 3
check_why failover 1 2
soon happened 'start web n2' || wrong "web does not fail over after ledger: $(events)"
right "why names ledger on every node"
