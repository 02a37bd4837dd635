#!/bin/bash
# An app has only a ready_check. A replica that hangs is reported and leaves its service on all nodes, unless all hang. It is not restarted.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
app v1 <<X
[app:shop]
[program:web]
command=./bin/web listen=%(port)d
replicas=2
port=$((port + 10))
service=web
ready_check=http://127.0.0.1:%(port)d/health
alive_period=0.5
alive_timeout=2
alive_failures=2
X
endpoints() {
	local n
	for n in 1 2; do [ "$(sv "$n" services web | grep -o 'web_[0-9]' | sort | xargs)" = "$1" ] || return 1; done
}
named_by_doctor() { sv "$1" doctor | grep -q 'web_0.*unhealthy'; }
bare
must 0 ship 1 v1
! grep -E 'no effect|redirect|refuses' <<<"$said" || wrong "deploy warns without a reason"
before=$(live)
kill -STOP "$(pid_of web_0)"
await "the hung replica stays an endpoint" endpoints web_1
for n in 1 2; do
	await "doctor on n$n does not name the replica" named_by_doctor $n
	await "apps on n$n does not show it" told $n "shop['state'] == 'degraded' and 'unhealthy' in web['replicas'][0]['reason']"
done
kill -STOP "$(pid_of web_1)"
await "the service is not whole although all replicas are unhealthy" endpoints "web_0 web_1"
kill -CONT "$(pid_of web_0)"
await "the recovered replica does not serve alone" endpoints web_0
kill -CONT "$(pid_of web_1)"
await "the app does not recover" told 1 "shop['state'] == 'ok' and web['unhealthy'] == 0"
now "a replica was restarted" kept "$before"
right "unhealthy replicas are reported, leave their service unless all do, and return"
