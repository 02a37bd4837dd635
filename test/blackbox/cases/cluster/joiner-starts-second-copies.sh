#!/bin/bash
# A node that joins a running cluster (discovery, synchro_options=LIST) must not start what runs there already.
. "$(dirname "$0")/../lib.bash"
cat >"$d/rules.xml" <<X
<root><application name="app"><start_sequence>1</start_sequence>
<programs><program name="single"><start_sequence>1</start_sequence></program></programs></application></root>
X
node() { # number, number of the node to join
	mkdir "$d/$1"
	cat >"$d/$1.conf" <<X
[inet_http_server]
port=127.0.0.1:4135$1
[supervisord]
logfile=$d/$1/d.log
pidfile=$d/$1/d.pid
childlogdir=$d/$1
[rpcinterface:supvisors]
join=127.0.0.1:4135$2
synchro_options=LIST
rules_files=$d/rules.xml
[program:single]
command=sh -c 'echo started on $1 >> $d/starts; exec sleep 1000'
autostart=false
startsecs=0
[group:app]
programs=single
X
	"$SUPERVISORD" -n -s -c "$d/$1.conf" >/dev/null 2>&1 &
	daemons+=($!)
	ready() { "$SUPERVISORCTL" -s http://127.0.0.1:4135"$1" sstate 2>/dev/null | grep -qE 'OPERATION|CONCILIATION'; }
	soon ready "$1" || untried "the node does not become ready"
}
node 1 2
soon test -s "$d/starts" || untried "app:single does not start"
node 2 1
sleep 2
n=$(wc -l <"$d/starts")
[ "$n" = 1 ] && {
	echo "ok: app:single was started once"
	exit 0
}
echo "wrong: app:single was started $n times: $(tr '\n' ';' <"$d/starts")"
exit 1
