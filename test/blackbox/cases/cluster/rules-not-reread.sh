#!/bin/bash
# After a change of the rules file, supervisorctl update must apply it, or say that it does not.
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

rules() { echo "<root><application name='app'><programs><program name='web'><expected_loading>$1</expected_loading></program></programs></application></root>" >"$d/rules.xml"; }
rules 10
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
rules 20
said=$(
	ctl 1 reread
	ctl 1 update
)
grep -qi rules <<<"$said" || soon prints 1 20% process_rules app:web
ctl 1 process_rules app:web | grep -q 20% && {
	echo "ok: the new rules hold"
	exit 0
}
grep -qi rules <<<"$said" && {
	echo "ok: $said"
	exit 0
}
echo "wrong: the old rules hold, and reread and update say only: $(tr '\n' ' ' <<<"$said")"
exit 1
