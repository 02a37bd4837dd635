#!/bin/bash
# A script patches a host. wait should fail while a replica is not ready, and while a node is down, even a drained one. With a name,
# it should ignore that node. Run on the rebooted host, it should outlast the boot. A job and a stopped program do not hold it up.
# needs: curl
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
members <<X
[program:api]
command=sleep 1000
replicas=2
ready_check=test -e $d/ready
[program:report]
command=true
schedule=@yearly
replicas=all
[program:idle]
command=sleep 1000
replicas=1
autostart=false
X
answers_with() { [ "$(curl -s --noproxy '*' -o "$d/body" -w '%{http_code}' -u ops:case-password "http://127.0.0.1:$((port + 1))/ops/wait$2")" = "$1" ]; }
form
ends_with 1 'not ready: api:api_1' sv 2 wait --timeout 0
now "GET /ops/wait does not fail while a replica is starting" answers_with 503
now "GET /ops/wait does not name the replica" grep -q api_0 "$d/body"
touch "$d/ready"
must 0 sv 1 wait --timeout 60
[ "$(sv 1 status api | grep -c RUNNING)" = 2 ] || wrong "wait has ended before the replicas ran"
ends_with 1 'idle: it is stopped' sv 2 wait idle --timeout 0
must 0 sv 1 drain n2
must 0 sv 1 wait --timeout 60
old=$(daemon 2)
must 0 sv 2 shutdown
await "n2 does not end" dead "$old"
ends_with 1 'node n2: it is' sv 1 wait --timeout 0
now "GET /ops/wait fails for a program that runs without n2" answers_with 200 '?names=api&timeout=20'
sv 2 wait --timeout 60 >"$d/said" &
client=$!
boot 2
wait $client || wrong "wait gives up on a daemon that is booting: $(cat "$d/said")"
must 0 sv 2 undrain n2
must 0 sv 2 wait --timeout 60
right "wait followed the replicas and the nodes"
