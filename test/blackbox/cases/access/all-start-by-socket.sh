#!/bin/bash
# The ports of a cluster ask for a login, and the Unix socket does not. "all_start_args" on the socket should work.
. "$(dirname "$0")/../lib.bash"
port=33290 nodes=2 login=$'username=ops\npassword=secret' as='-u ops -p secret'
for i in 1 2; do
	node $i <<X
[unix_http_server]
file=$d/$i/s.sock
[program:web]
command=sleep 1000
autostart=false
startsecs=0
X
done
cluster
said=$("$SUPERVISORCTL" -s "unix://$d/1/s.sock" all_start_args web 5 2>&1) || wrong "$said"
for i in 1 2; do
	soon at $i status web >/dev/null || timed_out "web does not run on n$i, but the command said: $said"
done
right "web runs on both nodes"
