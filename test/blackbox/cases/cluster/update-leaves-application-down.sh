#!/bin/bash
# The command of one program of a managed application changes: after supervisorctl update what ran must run again, or
# the output must say that it does not.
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

echo "<root><application name='app'><start_sequence>1</start_sequence><programs><program><start_sequence>1</start_sequence></program><program name='web'><start_sequence>1</start_sequence></program><program name='db'><start_sequence>1</start_sequence></program></programs></application></root>" | sed 's#<program><start_sequence>1</start_sequence></program>##' >"$d/rules.xml"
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
until_ctl 1 'db .*RUNNING' sstatus
until_ctl 1 OPERATION sstate
sed -i 's/sleep 1000/sleep 1002/' "$d/1.conf"
said=$(ctl 1 update)
grep -qi 'not started' <<<"$said" || soon eval '[ "$(ctl 1 sstatus | grep -c RUNNING)" = 2 ]'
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
