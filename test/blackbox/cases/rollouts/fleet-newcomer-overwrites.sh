#!/bin/bash
# A machine was tried out alone, with three applies. Then it joins a cluster that has had one.
# The cluster must keep its own set. The newcomer may take that set, or be refused.
# With CONTROL=1 the trigger is left out.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31700 nodes=3
mkdir "$d/set"
for n in 1 2 3; do
	fleet_node $n </dev/null
	sed -i 's/^synchro_options=.*/synchro_options=CORE\ncore_identifiers=n1,n2/' "$d/$n/s.conf"
done
cp "$d/3/s.conf" "$d/later.conf"
sed -i '/^\[rpcinterface:supvisors\]/,$d' "$d/3/s.conf"
start 3
soon at 3 pid
[ "$CONTROL" ] || for i in 1 2 3; do
	printf '[program:experiment]\ncommand=sleep 100%s\n' $i >"$d/set/a.conf"
	at 3 apply "$d/set" --yes --soak 0 >"$d/o" || untried "$(tail -n 1 "$d/o")"
done
at 3 shutdown >/dev/null
wait "$node3"
cp "$d/later.conf" "$d/3/s.conf"
start 1
start 2
printf '[program:db]\ncommand=sleep 1000\n' >"$d/set/a.conf"
soon eval 'at 1 sstate | grep -q OPERATION && at 1 apply "$d/set" --yes --soak 0 --without-missing' || untried "the cluster takes no set"
db=$(at 1 pid db)
start 3
soon settled
sleep 5
[ "$(at 1 pid db)" = "$db" ] && ! at 1 status | grep -q experiment && right "the cluster keeps its own configuration"
wrong "n3 has joined, and n1 now runs: $(at 1 status | awk '{print $1}' | xargs)"
