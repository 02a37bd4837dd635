#!/bin/bash
# Requests reach a node whose host name no other node can resolve. A node that has not heard from it yet lets them wait.
# needs: root curl openssl jq ss
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2 joining=1
gates ''
echo '127.0.0.1 localhost' >hosts
echo 'nameserver 127.0.0.1' >resolv.conf
mount --bind hosts /etc/hosts && mount --bind resolv.conf /etc/resolv.conf || untried "mount is refused"
form
version v1 '' nodes=n2
must 0 ship 1 v1 --soak 0
expect "the replica on the other node" 'v1 n2 200' ask 1 /
traffic 1
for event in upgrade reload; do
	before=$(ingress_of 1)
	must 0 sock 1 $event
	await "$event: the daemon does not take its ingress over" has_new_ingress 1 "$before"
	complete
	clean $event
done
calm

power_cut 2
power_cut 1
boot 1
counts_web() { get port+1 /metrics | grep -q '^supvisors_ingress_requests_total{.*program="web"'; }
await "n1 has no route to the program of the absent node" counts_web
await "n1 does not open its port" listens "$(web_port 1)"
behind ask 1 /
boot 2
joined 0
expect "the request that has waited" 'v1 n2 200' cat behind
right "requests reach the node at its advertised address, and wait for its return"
