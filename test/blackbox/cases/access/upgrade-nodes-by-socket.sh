#!/bin/bash
# The ports of a cluster ask for a login, and the Unix socket does not. "upgrade --nodes all" on the socket should work.
. "$(dirname "$0")/../lib.bash"
port=33270 nodes=2 login=$'username=ops\npassword=secret' as='-u ops -p secret'
for i in 1 2; do
	node $i <<X
[unix_http_server]
file=$d/$i/s.sock
[program:web]
command=sleep 1000
startsecs=0
X
done
cluster
before=$(at 1 pid web && at 2 pid web)
said=$("$SUPERVISORCTL" -s "unix://$d/1/s.sock" upgrade --nodes all 2>&1) || wrong "$said"
for i in 1 2; do
	soon grep -q upgraded "$d/$i/d.log" || wrong "n$i was not upgraded, but the command said: $said"
done
[ "$(at 1 pid web && at 2 pid web)" = "$before" ] || wrong "the upgrade has restarted web"
right "both nodes were upgraded"
