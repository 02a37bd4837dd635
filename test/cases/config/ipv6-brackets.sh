#!/bin/bash
# From Supervisor/supervisor#1666 (2024): how to listen on an IPv6 address.
# The usual notation [::1]:PORT is refused; only ::1:PORT works.
# Supervisor 4.2.5: wrong (no IPv6 at all).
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
[ -e /proc/net/if_inet6 ] || {
	echo "needs IPv6"
	exit 77
}
port=${PORT:-41250}
conf <<<$'[inet_http_server]\nport=[::1]:'"$port"
up
"$SUPERVISORCTL" -s "http://[::1]:$port" version >/dev/null 2>&1 && {
	echo "right: port=[::1]:$port answers"
	exit 0
}
echo "wrong: port=[::1]:$port gives: $(grep -m1 -a 'Cannot open' "$d/out")"
exit 1
