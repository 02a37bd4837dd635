#!/bin/bash
# One replica on each node at most, and a node is lost. The gap shows in apps and the metrics at once, in doctor and a notification after 30 s.
# needs: curl
# weight: 5
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
members <<X
[group:shop]
programs=basket
[program:basket]
command=$d/probe
replicas=3
max_per_node=1
[notify:asked]
when=degraded
command=sh -c "cat >>$d/flags/asked"
[notify:default]
command=sh -c "cat >>$d/flags/default"
X
form
await "basket_0 to basket_2 do not run once each" runs basket 3
await "apps does not end with 0" sv 1 apps
m=$(master)
n=$(other "$m")
o=$(other "$m" "$n")
lost=$SECONDS
off "$n"
await "apps does not say degraded, 2 of 3, with a reason" told "$o" \
	'shop["state"] == "degraded" and (basket["desired"], basket["running"]) == (3, 2) and any(r["reason"] for r in basket["replicas"] if r["state"] != "RUNNING")'
must 1 sv "$o" apps
metric() { get port+m /metrics | grep "^supvisors_replicas_$1{" | grep 'application="shop"' | grep 'program="basket"' | grep -q "} $2\$"; }
await "the Master has no metrics that say 2 of 3" eval 'metric desired 3 && metric running 2'
while [ $((SECONDS - lost)) -lt 25 ]; do sleep 0.5; done
[ $((SECONDS - lost)) -gt 28 ] || [ ! -s "$d/flags/asked" ] || wrong "the notification came before 30 s"
await 30 "no notification 'degraded' names basket" grep -q basket "$d/flags/asked"
await "the notification 'degraded' is not on by default" grep -q 'basket.*is degraded' "$d/flags/default"
must '1|2' sv "$m" doctor
grep -q basket <<<"$said" || wrong "doctor does not name basket"
now "max_per_node=1 does not hold" spread basket "1 1"
boot "$n"
await "the pending replica does not start when n$n is back" on basket "n1 n2 n3"
await "apps still says degraded" sv "$o" apps
once
right "the missing replica shows in apps, metrics, doctor and a notification, and starts when there is room"
