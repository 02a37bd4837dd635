#!/bin/bash
# From F1bonacc1/process-compose#520 (2026): a child in the process group survives the stop of its leader.
# The leader ends on SIGTERM, its child ignores SIGTERM. With stopasgroup and killasgroup the group should get SIGKILL
# after stopwaitsecs; "stopped" is reported, the child runs on and keeps its port.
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
cat >"$d/leader" <<X
#!/bin/bash
trap 'exit 0' TERM
bash -c 'trap "" TERM; while :; do sleep 0.3; done' &
echo \$! >$d/kid
wait
X
chmod +x "$d/leader"
conf <<X
[program:a]
command=$d/leader
stopasgroup=true
killasgroup=true
stopwaitsecs=1
X
up
until_ok 40 test -s "$d/kid"
sleep 1.2
ctl stop a >/dev/null
sleep 2.5
kid=$(cat "$d/kid")
kill -0 "$kid" 2>/dev/null || {
	echo "right: the whole group is gone"
	exit 0
}
kill -9 "$kid"
echo "wrong: stop said 'stopped', a child of the group was alive 2.5 s later (stopwaitsecs=1, killasgroup=true)"
exit 1
