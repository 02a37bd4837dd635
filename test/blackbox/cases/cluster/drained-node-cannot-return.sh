#!/bin/bash
# A node of a cluster without login and secret is drained by the agent API. It must be possible to bring it back by that
# API.
# needs: curl
. "$(dirname "$0")/../lib.bash"
for n in 1 2; do
	mkdir "$d/$n"
	cat >"$d/$n.conf" <<X
[inet_http_server]
port=127.0.0.1:4135$n
[supervisord]
logfile=$d/$n/d.log
pidfile=$d/$n/d.pid
childlogdir=$d/$n
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41351,127.0.0.1:41352
[rest:agent]
port=127.0.0.1:4136$n
apis=agent
X
	"$SUPERVISORD" -n -s -c "$d/$n.conf" >/dev/null 2>&1 &
	daemons+=($!)
done
state() { "$SUPERVISORCTL" -s http://127.0.0.1:41351 instance_status 2>/dev/null | awk '$2=="127.0.0.1:41352"{print $5}'; }
ready() { [ "$(state)" = RUNNING ] && "$SUPERVISORCTL" -s http://127.0.0.1:41351 sstate | grep -q OPERATION; }
soon ready || untried "the node does not become ready"
A=http://127.0.0.1:41362
curl -s -X DELETE "$A/node" >/dev/null
for token in "" x; do
	answer=$(curl -s -d "{\"organization\":\"supvisors\",\"token\":\"$token\"}" "$A/node")
	curl -s -X PUT -d '{"state":"configured"}' "$A/node/configstate" >/dev/null
	soon 2 ready && break
done
soon ready && right "the drained node is back"
wrong "the drained node cannot come back: $answer"
