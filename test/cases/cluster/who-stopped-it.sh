#!/bin/bash
# Somebody logged in as ops stops a program with supervisorctl: the log, the event log or the dashboard's events must
# name the asker.
# needs: curl
: "${SUPERVISORD:?}" "${SUPERVISORCTL:?}"
D=$(mktemp -d)
P=()
end() {
	kill "${P[@]}" 2>/dev/null
	wait 2>/dev/null
	rm -rf "$D"
}
trap end EXIT
cat >"$D/c.conf" <<X
[inet_http_server]
port=127.0.0.1:41351
username=ops
password=secret
[supervisord]
logfile=$D/d.log
pidfile=$D/d.pid
childlogdir=$D
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41351
synchro_options=LIST
[rest:agent]
port=127.0.0.1:41361
apis=agent
[program:web]
command=sleep 1000
startsecs=0
X
"$SUPERVISORD" -n -s -c "$D/c.conf" >/dev/null 2>&1 &
P+=($!)
ctl() { "$SUPERVISORCTL" -s http://127.0.0.1:41351 -u ops -p secret "$@"; }
for _ in $(seq 100); do
	ctl status web 2>/dev/null | grep -q RUNNING && break
	sleep .1
done
sleep 1
ctl stop web >/dev/null
sleep 1
found=$({
	grep -i stop "$D/d.log"
	curl -s -u ops:secret http://127.0.0.1:41361/eventlog/all
	curl -s -u ops:secret http://127.0.0.1:41351/ui/api/moments
} | grep -oE '\bops\b' | head -n 1)
[ -n "$found" ] && {
	echo "ok: ops is named"
	exit 0
}
echo "wrong: nothing tells that ops has stopped web; the log says: $(grep 'stopped: web' "$D/d.log" | cut -d' ' -f3-)"
exit 1
