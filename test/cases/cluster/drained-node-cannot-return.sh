#!/bin/bash
# A node of a cluster without login and secret is drained by the agent API. It must be possible to bring it back by that
# API.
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
for n in 1 2; do
	mkdir "$D/$n"
	cat >"$D/$n.conf" <<X
[inet_http_server]
port=127.0.0.1:4135$n
[supervisord]
logfile=$D/$n/d.log
pidfile=$D/$n/d.pid
childlogdir=$D/$n
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41351,127.0.0.1:41352
[rest:agent]
port=127.0.0.1:4136$n
apis=agent
X
	"$SUPERVISORD" -n -s -c "$D/$n.conf" >/dev/null 2>&1 &
	P+=($!)
done
state() { "$SUPERVISORCTL" -s http://127.0.0.1:41351 instance_status 2>/dev/null | awk '$2=="127.0.0.1:41352"{print $5}'; }
for _ in $(seq 50); do
	[ "$(state)" = RUNNING ] && "$SUPERVISORCTL" -s http://127.0.0.1:41351 sstate | grep -q OPERATION && break
	sleep .2
done
A=http://127.0.0.1:41362
curl -s -X DELETE "$A/node" >/dev/null
for token in "" x; do
	answer=$(curl -s -d "{\"organization\":\"supvisors\",\"token\":\"$token\"}" "$A/node")
	curl -s -X PUT -d '{"state":"configured"}' "$A/node/configstate" >/dev/null
	for _ in $(seq 10); do
		[ "$(state)" = RUNNING ] && {
			echo "ok: the drained node is back"
			exit 0
		}
		sleep .2
	done
done
echo "wrong: the drained node cannot come back: $answer"
exit 1
