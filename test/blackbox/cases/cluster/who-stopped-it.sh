#!/bin/bash
# Somebody logged in as ops stops a program with supervisorctl: the log, the event log or the dashboard's events must
# name the asker.
# needs: curl
. "$(dirname "$0")/../lib.bash"
cat >"$d/c.conf" <<X
[inet_http_server]
port=127.0.0.1:41351
username=ops
password=secret
[supervisord]
logfile=$d/d.log
pidfile=$d/d.pid
childlogdir=$d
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
"$SUPERVISORD" -n -s -c "$d/c.conf" >/dev/null 2>&1 &
daemons+=($!)
ctl() { "$SUPERVISORCTL" -s http://127.0.0.1:41351 -u ops -p secret "$@"; }
ready() { ctl status web 2>/dev/null | grep -q RUNNING; }
soon ready || untried "the node does not become ready"
ctl stop web >/dev/null
names_ops() { {
	grep -i stop "$d/d.log"
	curl -s -u ops:secret http://127.0.0.1:41361/eventlog/all
	curl -s -u ops:secret http://127.0.0.1:41351/ui/api/moments
} | grep -qw ops; }
soon names_ops && {
	echo "ok: ops is named"
	exit 0
}
echo "wrong: nothing tells that ops has stopped web; the log says: $(grep 'stopped: web' "$d/d.log" | cut -d' ' -f3-)"
exit 1
