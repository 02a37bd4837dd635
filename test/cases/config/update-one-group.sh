#!/bin/bash
# From Supervisor/supervisor#1713 (2026, open): "update group1" fails because another group has a mistake.
# Supervisor 4.2.5: wrong.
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
conf <<<$'[program:a]\ncommand=sleep 60\n[group:one]\nprograms=a'
up
sed -i 's/^command=sleep 60/command=sleep 61/' "$d/s.conf"
printf '[group:two]\nprograms=missing\n' >>"$d/s.conf"
out=$(ctl update one 2>&1) && {
	echo "right: $(tr '\n' ' ' <<<"$out")"
	exit 0
}
echo "wrong: update one says: $out"
exit 1
