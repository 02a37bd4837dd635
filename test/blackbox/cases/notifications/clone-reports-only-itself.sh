#!/bin/bash
# A copy of the disk of n2 starts as a third host, and the cluster excludes it. The replicas run all the time, so the copy
# should report only its exclusion, also to a receiver that lists its events.
# weight: 6
. "$(dirname "$0")/../lib.bash"
port=43080
# member N NAME: writes the configuration of host N.
member() {
	mkdir -p "$d/$1"
	cat >"$d/$1/s.conf" <<-X
		[supervisord]
		logfile=$d/$1/d.log
		pidfile=$d/$1/d.pid
		childlogdir=$d/$1
		state_dir=$d/$1/state
		identifier=$2
		[unix_http_server]
		file=$d/$1/s.sock
		[inet_http_server]
		port=127.0.0.1:$((port + $1))
		[program:web]
		command=sleep 1000
		replicas=2
		[notify:chat]
		command=sh -c 'cat >>$d/told'
		[notify:events]
		command=sh -c 'cat >>$d/told'
		when=degraded,problem
	X
}
on() { "$SUPERVISORCTL" -s "unix://$d/$1/s.sock" "${@:2}" 2>&1; }
both_run() { [ "$(on 1 status --nodes all | grep -c 'web_.*RUNNING')" = 2 ]; }
member 1 n1
member 2 n2
"$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes >/dev/null 2>&1
start 1
soon eval 'on 1 sstate | grep OPERATION' || untried "n1 does not start"
"$SUPERVISORD" join "$(on 1 join-token | tail -n 1)" -c "$d/2/s.conf" --yes >/dev/null 2>&1
start 2
soon eval 'on 2 sstate | grep OPERATION' || untried "n2 does not join"
soon both_run || untried "web does not run"

member 3 n2
kill -STOP "$node2"
cp -a "$d/2/state" "$d/3/state"
kill -CONT "$node2"
# Another host would not see the processes of n2.
rm -rf "$d/3/state/children"*
printf '[rpcinterface:supvisors]\ncluster_identity=true\nsynchro_options=LIST,TIMEOUT\n' >>"$d/3/s.conf"
start 3
soon grep -qs 'does not participate in its cluster' "$d/told" || wrong "the copy does not report itself: $(on 3 doctor)"
soon 15 grep -q 'web' "$d/told" && wrong "both replicas run, but an alert says: $(grep -m 1 web "$d/told")"
both_run || untried "web no longer runs"
right "the copy has reported only its exclusion"
