#!/bin/bash
# From Supervisor/supervisor#371 and #646: a command that can never start (unclosed quote; FOO=1 cmd; cd x && y).
# "supvisors check" promises every problem with file and line; it says nothing and exits 0.
# Supervisor 4.2.5: has no check, so this fails there.
: "${SUPERVISORD:?set it to the daemon}" "${SUPERVISORCTL:?set it to the control shell}"
d=$(mktemp -d) pid=
trap '[ -z "$pid" ] || { kill "$pid"; wait "$pid"; } 2>/dev/null; rm -rf "$d"' EXIT
conf() { # the common part, then what comes on the standard input
	cat >"$d/s.conf" <<X
[unix_http_server]
file=$d/s.sock
[supervisord]
logfile=$d/d.log
pidfile=$d/d.pid
childlogdir=$d
$1
[rpcinterface:supervisor]
supervisor.rpcinterface_factory = supervisor.rpcinterface:make_main_rpcinterface
[supervisorctl]
serverurl=unix://$d/s.sock
X
	cat >>"$d/s.conf"
}
up() {
	"$SUPERVISORD" -n -c "$d/s.conf" >"$d/out" 2>&1 &
	pid=$!
	for _ in $(seq 80); do
		[ -S "$d/s.sock" ] && return
		sleep 0.1
	done
}
ctl() { "$SUPERVISORCTL" -c "$d/s.conf" "$@"; }
until_ok() {
	for _ in $(seq "$1"); do
		"${@:2}" >/dev/null 2>&1 && return 0
		sleep 0.2
	done
	return 1
}
conf <<<$'[program:a]\ncommand=/bin/echo --text="not closed'
out=$("$SUPERVISORD" check -c "$d/s.conf" 2>&1)
rc=$?
[ $rc != 0 ] && grep -q 's\.conf:[0-9]' <<<"$out" && {
	echo "right: $out"
	exit 0
}
echo "wrong: check exits $rc with '$(head -c 80 <<<"$out")' for a command with an unclosed quote"
exit 1
