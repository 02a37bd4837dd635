#!/bin/bash
# Two programs fail over, and wait for "ledger", a slow program of an earlier application. why must name the wait,
# although the programs are FATAL. The first doctor command after 30 s must list one warning for both, on every node.
# weight: 6
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43610 nodes=3
rules "$(application base 1 "$(required ledger 1 n3,n1)" "$FAILOVER")
	$(application shop 2 "$(required web 1 n3,n2)$(required mail 1 n3,n2)" "$FAILOVER")"
configure < <(group base slow:ledger && group shop web mail)
cluster
await_running base:ledger shop:web shop:mail
hold ledger
crash 3
soon happened 'start ledger n1' || untried "ledger does not fail over: $(events)"
# No command may ask for the problems meanwhile, because the nodes must time the wait by themselves.
sleep 42
for n in 1 2; do
	said=$(at $n doctor)
	echo "$said"
	[ "$(grep -c '^warning.*waits for base:ledger' <<<"$said")" = 1 ] || wrong "doctor on n$n does not name the wait once"
	grep -iE 'warning' -A1 <<<"$said" | grep -q 'waits for base:ledger.*holds up shop:web' ||
		wrong "doctor on n$n has no warning for both programs"
	[[ $said == *'supervisorctl why base:ledger'* ]] || wrong "doctor on n$n does not advise why"
	ends_with 0 $'is FATAL.*\nthe start sequence waits for base:ledger to be RUNNING' at $n why shop:web
	echo "$said"
done
release ledger
soon sees 1 RUNNING shop:web shop:mail || timed_out "shop does not fail over: $(events)"
[[ $(at 1 doctor) != *'waits for base:ledger'* ]] || wrong "the warning stays"
right "doctor and why name the wait"
