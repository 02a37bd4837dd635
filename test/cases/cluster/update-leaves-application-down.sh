#!/bin/bash
# The command of one program of a managed application changes: after supervisorctl update what ran must run again, or
# the output must say that it does not.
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

echo "<root><application name='app'><start_sequence>1</start_sequence><programs><program><start_sequence>1</start_sequence></program><program name='web'><start_sequence>1</start_sequence></program><program name='db'><start_sequence>1</start_sequence></program></programs></application></root>" | sed 's#<program><start_sequence>1</start_sequence></program>##' >"$D/rules.xml"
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
until_ctl 1 'db .*RUNNING' sstatus
until_ctl 1 OPERATION sstate
sed -i 's/sleep 1000/sleep 1002/' "$D/1.conf"
said=$(ctl 1 update)
sleep 3
n=$(ctl 1 sstatus | grep -c RUNNING)
[ "$n" = 2 ] && {
	echo "ok: both run again"
	exit 0
}
grep -qi 'not started' <<<"$said" && {
	echo "ok: $said"
	exit 0
}
echo "wrong: $n of 2 programs run after the update of one, which says: $(tr '\n' ' ' <<<"$said")"
exit 1
