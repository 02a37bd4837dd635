#!/bin/bash
# scale goes up and down, waits for the result, leaves the other replicas alone, and says so when there is no room.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
members <<X
[group:shop]
programs=web,worker
[program:web]
command=$d/probe listen=%(port)d delay=1
replicas=3
max_per_node=3
port=$((port + 10))
ready_check=tcp://127.0.0.1:%(port)d
[program:worker]
command=$d/probe
replicas=2
X
form
await "web_0 to web_2 do not run once each" runs web 3
await "apps is not what runs" honest 1
three=$(live web)
two=$(live web | head -n 2)
o=$(other "$(master)")
must 0 sv "$o" scale shop:web=9 shop:worker=0
now "scale ended with 0 before nine replicas were ready" runs web 9
now "web is not 3, 3 and 3" spread web "3 3 3"
now "scale has restarted replicas" kept "$three"
[ "$(get port+18 /)" = "web_8 own" ] || wrong "web_8 does not answer on port+8"
await "worker=0 has left workers" runs worker 0
nine=$(live web)
must 1 sv "$o" scale shop:web=10
now "max_per_node=3 does not hold" spread web "3 3 3"
now "a scale that failed has restarted replicas" kept "$nine"
must 0 sv "$o" scale shop:web=2
await "web_0 and web_1 are not what is left" runs web 2
now "scaling down has restarted replicas" kept "$two"
for bad in shop:web=-1 shop:web=1001 shop:web=many shop:nothing=1; do must '1|2' sv "$o" scale $bad; done
quiet 2 "a scale that was refused has changed something"
await "apps does not say ok with 2 of 2" told 1 'shop["state"] == "ok" and web["desired"] == web["running"] == 2'
once
right "scale went to 9, failed at 10, went to 2, and kept the pids"
