#!/bin/bash
# The Master knows why a program cannot be placed; who asks for the start must be told.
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

echo "<root><application name='app'><programs><program name='web'><expected_loading>60</expected_loading></program><program name='db'><expected_loading>60</expected_loading></program></programs></application></root>" >"$d/rules.xml"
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
programs=web,db'
up 1
until_ctl 1 OPERATION sstate
ctl 1 start_process CONFIG app:web >/dev/null
said=$(
	ctl 1 start_process CONFIG app:db
	ctl 1 test_start_process CONFIG app:db
	ctl 1 sstatus app:db
)
grep -qE 'load|100' <<<"$said" && {
	echo "ok: $said"
	exit 0
}
echo "wrong: the log says '$(grep -o 'no resource available (.*' "$d/1/d.log" | tail -n 1)', supervisorctl only: $(head -n 1 <<<"$said")"
exit 1
