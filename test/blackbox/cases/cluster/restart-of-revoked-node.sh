#!/bin/bash
# A user asks node n2 to restart an application, and an administrator revokes n2 while the application stops. The other
# nodes should finish the restart, as they do when n2 loses its power.
. "$(dirname "$0")/../lib.bash"
port=41550
rules "<application name='shop'><programs><program name='db'><start_sequence>1</start_sequence></program></programs></application>"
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
		[group:shop]
		programs=db
		[program:db]
		command=sh -c "trap 'sleep 5; exit' TERM; while :; do sleep 0.2; done"
		autostart=false
		stopwaitsecs=20
	X
}
on() { "$SUPERVISORCTL" -s "unix://$d/$1/s.sock" "${@:2}" 2>&1; }
complete() { for n in 1 2 3; do [ "$(on "$n" instance_status | grep -c ' RUNNING ')" = 3 ] && on "$n" sstate | grep -q OPERATION || return 1; done; }
with_rules() { sed -i "s#^cluster_identity = true#&\nrules_files = $d/rules.xml#" "$d/$1/s.conf"; }
for n in 1 2 3; do member $n; done
"$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes >/dev/null 2>&1
with_rules 1
start 1
soon eval 'on 1 sstate | grep OPERATION'
token=$(on 1 join-token --uses 5 | tail -n 1)
for n in 2 3; do
	"$SUPERVISORD" join "$token" -c "$d/$n/s.conf" --yes >/dev/null 2>&1
	with_rules $n
	start $n
done
soon complete || untried "the cluster is not complete"
on 1 start_application CONFIG shop >/dev/null
soon eval 'on 1 sstatus | grep "db .*RUNNING"' || untried "db does not run"
on 2 restart_application CONFIG shop >/dev/null &
sleep 1.5
on 1 revoke n2 >/dev/null
sleep 5
soon eval 'on 1 sstatus | grep "db .*RUNNING"' && right "the other nodes finish the restart"
wrong "shop:db is $(on 1 sstatus | grep db | tr -s ' ')"
