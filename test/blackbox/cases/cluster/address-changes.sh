#!/bin/bash
# The address of a host changes (DHCP), and its name stands for the new one. All nodes can reach each other again. After
# a while shop:web should run once, and each node should see the others as RUNNING.
# needs: root ip
# weight: 3
. "$(dirname "$0")/../lib.bash"
[ "$CASE_NETWORK" ] || {
	CASE_NETWORK=1 unshare -n -m "$0"
	exit
}
mount -t tmpfs none /run && ip link add bridge0 type bridge && ip link set bridge0 up || skip "needs root and network namespaces"
names() { printf '127.0.0.1 localhost\n10.77.31.1 h1\n10.77.31.%s h2\n10.77.31.3 h3\n' "$1" >"$d/hosts"; }
names 2
mount --bind "$d/hosts" /etc/hosts
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program name='web'><identifiers>n2,n3</identifiers>
<start_sequence>1</start_sequence><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>"
for n in 1 2 3; do
	ip netns add "n$n"
	ip link add "v$n" type veth peer name eth0 netns "n$n"
	ip link set "v$n" master bridge0 up
	ip -n "n$n" link set lo up
	ip -n "n$n" link set eth0 up
	ip -n "n$n" addr add "10.77.31.$n/24" dev eth0
	mkdir "$d/$n"
	cat >"$d/$n/s.conf" <<-X
		[unix_http_server]
		file=$d/$n/s.sock
		[inet_http_server]
		port=*:41554
		[supervisord]
		logfile=$d/$n/d.log
		pidfile=$d/$n/d.pid
		childlogdir=$d/$n
		identifier=n$n
		[rpcinterface:supvisors]
		supvisors_list=<n1>h1:41554,<n2>h2:41554,<n3>h3:41554
		synchro_options=LIST
		conciliation_strategy=SENICIDE
		rules_files=$d/rules.xml
		[group:shop]
		programs=web
		[program:web]
		command=sleep 1000
		autostart=false
	X
	ip netns exec "n$n" "$SUPERVISORD" -n -s -c "$d/$n/s.conf" >"$d/$n/out" 2>&1 &
	daemons+=($!)
done
on() { "$SUPERVISORCTL" -s "unix://$d/$1/s.sock" "${@:2}" 2>&1; }
copies() { for n in 1 2 3; do on $n status shop:web; done | grep -c RUNNING; }
good() { [ "$(copies)" = 1 ] && for n in 1 2 3; do [ "$(on "$n" instance_status | grep -c ' RUNNING ')" = 3 ] || return 1; done; }
soon good || wrong "$(copies) copies of web run before the change"
ip -n n2 addr add 10.77.31.12/24 dev eth0
ip -n n2 addr del 10.77.31.2/24 dev eth0
ip -n n2 addr add 10.77.31.12/24 dev eth0 2>/dev/null
names 12
sleep 12
soon eval 'good && sleep 3 && good' && right "web runs once, and all nodes see each other"
wrong "after the change, web runs $(copies) times, and n1 sees: $(on 1 instance_status | grep n2 | tr -s ' ')"
