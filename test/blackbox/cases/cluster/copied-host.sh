#!/bin/bash
# A virtual machine that has joined the cluster (cluster_identity) is cloned, and the clone starts under another name.
# The administrator revokes the clone. The original node should stay in the cluster.
# weight: 3
. "$(dirname "$0")/../lib.bash"
port=41543
member() {
	mkdir -p "$d/$1"
	cat >"$d/$1/s.conf" <<-X
		[supervisord]
		logfile=$d/$1/d.log
		pidfile=$d/$1/d.pid
		childlogdir=$d/$1
		state_dir=$d/$1/state
		identifier=n$1
		[unix_http_server]
		file=$d/$1/s.sock
		[inet_http_server]
		port=127.0.0.1:$((port + $1))
	X
}
on() { "$SUPERVISORCTL" -s "unix://$d/$1/s.sock" "${@:2}" 2>&1; }
complete() { for n in 1 2; do [ "$(on "$n" instance_status | grep -c ' RUNNING ')" -ge "$1" ] && on "$n" sstate | grep -q OPERATION || return 1; done; }
member 1
member 2
"$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes >/dev/null 2>&1
start 1
soon eval 'on 1 sstate | grep OPERATION'
"$SUPERVISORD" join "$(on 1 join-token | tail -n 1)" -c "$d/2/s.conf" --yes >/dev/null 2>&1
start 2
soon complete 2 || untried "the cluster is not complete"
kill -STOP "$node2"
cp -a "$d/2/state" "$d/copy"
kill -CONT "$node2"
member 3
mv "$d/copy" "$d/3/state"
printf '[rpcinterface:supvisors]\ncluster_identity=true\nsynchro_options=LIST,TIMEOUT\n' >>"$d/3/s.conf"
start 3
soon 15 eval 'on 1 instance_status | grep n3'
sleep 3
said=$(on 1 revoke n3 | tail -n 1)
sleep 10
kill "$node3"
soon complete 2 && right "n2 is still a member. revoke n3 says: $said"
wrong "after \"revoke n3\" the original node is out: $(on 2 sstate | sed -n 2p | tr -s ' '), $(on 1 instance_status | grep 'n2' | tr -s ' ')"
