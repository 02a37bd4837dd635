#!/bin/bash
# A node that joins a running cluster (discovery, synchro_options=LIST) must not start what runs there already.
: "${SUPERVISORD:?}" "${SUPERVISORCTL:?}"
D=$(mktemp -d)
P=()
end() {
	kill "${P[@]}" 2>/dev/null
	wait 2>/dev/null
	rm -rf "$D"
}
trap end EXIT
cat >"$D/rules.xml" <<X
<root><application name="app"><start_sequence>1</start_sequence>
<programs><program name="single"><start_sequence>1</start_sequence></program></programs></application></root>
X
node() { # number, number of the node to join
	mkdir "$D/$1"
	cat >"$D/$1.conf" <<X
[inet_http_server]
port=127.0.0.1:4135$1
[supervisord]
logfile=$D/$1/d.log
pidfile=$D/$1/d.pid
childlogdir=$D/$1
[rpcinterface:supvisors]
join=127.0.0.1:4135$2
synchro_options=LIST
rules_files=$D/rules.xml
[program:single]
command=sh -c 'echo started on $1 >> $D/starts; exec sleep 1000'
autostart=false
startsecs=0
[group:app]
programs=single
X
	"$SUPERVISORD" -n -s -c "$D/$1.conf" >/dev/null 2>&1 &
	P+=($!)
	for _ in $(seq 100); do
		"$SUPERVISORCTL" -s http://127.0.0.1:4135"$1" sstate 2>/dev/null | grep -qE 'OPERATION|CONCILIATION' && break
		sleep .1
	done
}
node 1 2
sleep 1
node 2 1
sleep 2
n=$(wc -l <"$D/starts")
[ "$n" = 1 ] && {
	echo "ok: app:single was started once"
	exit 0
}
echo "wrong: app:single was started $n times: $(tr '\n' ';' <"$D/starts")"
exit 1
