#!/bin/bash
# From zgldh/dify-gitlab-mr-reviewer#6 (2025): "exit status 127; not expected" and no cause. Reproduced with a script
# with Windows line ends. The log of the child says ENOENT for a file that is there; nothing names the interpreter.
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
printf '#!/bin/sh\r\nsleep 60\r\n' >"$d/job"
chmod +x "$d/job"
conf <<X
[program:a]
command=$d/job
startretries=0
X
up
until_ok 30 bash -c "'$SUPERVISORCTL' -c '$d/s.conf' status a | grep FATAL"
seen=$(
	ctl status a
	ctl tail a stderr
	grep -a ' a ' "$d/d.log"
)
grep -qiE 'interpreter|line end|carriage|\\r' <<<"$seen" && {
	echo "right: the user is told about the interpreter"
	exit 0
}
echo "wrong: all the user gets is: $(ctl status a | cut -c34-90) / $(ctl tail a stderr | sed -n "s#$d/##;1p")"
exit 1
