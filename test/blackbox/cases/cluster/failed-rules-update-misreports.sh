#!/bin/bash
# A broken rules file at an update: the old rules go on, and the log must not say that no application is managed.
# needs: curl
. "$(dirname "$0")/../lib.bash"
conf() { # number, lines of [rpcinterface:supvisors], more sections
	mkdir -p "$d/$1"
	cat >"$d/$1.conf" <<X
[inet_http_server]
port=127.0.0.1:4135$1
[supervisord]
logfile=$d/$1/d.log
pidfile=$d/$1/d.pid
childlogdir=$d/$1
[rpcinterface:supvisors]
$2
$3
X
}
up() {
	"$SUPERVISORD" -n -s -c "$d/$1.conf" >/dev/null 2>&1 &
	daemons+=($!)
}
ctl() { "$SUPERVISORCTL" -s http://127.0.0.1:4135"$1" "${@:2}"; }
prints() { ctl "$1" "${@:3}" | grep -qE "$2"; }
until_ctl() { soon prints "$@" || untried "${*:3} does not print $2"; }

echo "<root><application name='app'><start_sequence>1</start_sequence></application></root>" >"$d/rules.xml"
conf 1 "rules_files=$d/rules.xml
synchro_options=LIST" '[program:web]
command=sleep 1000
autostart=false
startsecs=0
[program:db]
command=sleep 1001
autostart=false
startsecs=0
[group:app]
programs=web,db
[rest:ops]
port=127.0.0.1:41361
apis=device'
up 1
until_ctl 1 OPERATION sstate
echo "<root><application" >"$d/rules.xml"
curl -s -X POST http://127.0.0.1:41361/v1/update
sleep 1
managed=$(ctl 1 application_rules app | awk '$1=="app"{print $2}')
if [ "$managed" = True ] && grep -q 'no application is managed' "$d/1/d.log"; then
	echo "wrong: the log says 'no application is managed', but app is managed still"
	exit 1
fi
echo "ok: managed=$managed"
exit 0
