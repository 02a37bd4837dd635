#!/bin/bash
# The Master knows why a program cannot be placed; who asks for the start must be told.
: "${SUPERVISORD:?}" "${SUPERVISORCTL:?}"
D=$(mktemp -d)
P=()
end() {
	kill "${P[@]}" 2>/dev/null
	wait 2>/dev/null
	rm -rf "$D"
}
trap end EXIT
conf() { # number, lines of [rpcinterface:supvisors], more sections
	mkdir -p "$D/$1"
	cat >"$D/$1.conf" <<X
[inet_http_server]
port=127.0.0.1:4135$1
[supervisord]
logfile=$D/$1/d.log
pidfile=$D/$1/d.pid
childlogdir=$D/$1
[rpcinterface:supvisors]
$2
$3
X
}
up() {
	"$SUPERVISORD" -n -s -c "$D/$1.conf" >/dev/null 2>&1 &
	P+=($!)
}
ctl() { "$SUPERVISORCTL" -s http://127.0.0.1:4135"$1" "${@:2}"; }
until_ctl() { for _ in $(seq 100); do
	ctl "$1" "${@:3}" 2>/dev/null | grep -qE "$2" && return
	sleep .1
done; }

echo "<root><application name='app'><programs><program name='web'><expected_loading>60</expected_loading></program><program name='db'><expected_loading>60</expected_loading></program></programs></application></root>" >"$D/rules.xml"
conf 1 "rules_files=$D/rules.xml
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
echo "wrong: the log says '$(grep -o 'no resource available (.*' "$D/1/d.log" | tail -n 1)', supervisorctl only: $(head -n 1 <<<"$said")"
exit 1
