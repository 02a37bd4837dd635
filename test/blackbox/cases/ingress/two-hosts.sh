#!/bin/bash
# Two hosts that reach each other only at the daemon's port. The app binds 127.0.0.1, the wire shows no request, and a drain loses none.
# needs: root curl openssl jq ss nft nsenter
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
unshare --net sleep 240 &
far=$!
there() { nsenter -t "$far" -n "$@"; }
soon not test "/proc/$far/ns/net" -ef /proc/self/ns/net
{
	ip link add wire type veth peer name wire netns "$far" && ip address add 10.77.0.1/24 dev wire && ip link set wire up &&
		there sh -c 'ip link set lo up && ip address add 10.77.0.2/24 dev wire && ip link set wire up' &&
		rule="table ip wall { chain in { type filter hook input priority 0; iifname wire tcp flags & (syn | ack) == syn tcp dport != { $((port + 1)), $((port + 2)) } drop; }; }" &&
		nft "$rule" && there nft "$rule"
} || untried "no second network"
# shellcheck disable=SC2086 # $as has several flags.
sv() { timeout -k 2 75 "$SUPERVISORCTL" -s "http://10.77.0.$1:$((port + $1))" $as "${@:2}"; }
at() { sv "$@" 2>&1; }
gates ''
for i in 1 2; do sed -i "s/127.0.0.1:$((port + i))/10.77.0.$i:$((port + i))/" {1,2}/s.conf; done
boot 1
CASE_NODE=n2 nsenter -t "$far" -n "$SUPERVISORD" -n -s -c "$d/2/s.conf" >>2/out 2>&1 &
daemons+=($!)
complete
version v1 delay=1
launch v1
on web n1 || untried "the replica is not on n1"
python3 -uc '
import socket, sys
s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW); s.bind(("wire", 3))
for _ in range(100000): sys.stdout.buffer.write(s.recv(65536))' >wire &
traffic 1
mark
must 0 sv 1 drain n1
clean drain
[ "$(most_down web)" = 0 ] || wrong "during the drain, no process was ready"
now "after the drain, web_0 is not alone on n2" test "$(field 1,2 web)" = 'web_0 n2'
soon test -s wire || untried "the wire is silent"
expect "across the hosts" '^card=4711-0815 127.0.0.7' echoed '.cookie, ."x-forwarded-for"' ask 1 /echo -b card=4711-0815 --interface 127.0.0.7
websocket 1
! grep -qaE 'card=4711|order=1' wire || wrong "requests cross the network in the clear"
expect "the health of the drained node" ' 503' ask 1 /.well-known/supvisors/up
right "the drained node passes requests to the other host, encrypted; $(wc -l <answers) requests, none failed"
