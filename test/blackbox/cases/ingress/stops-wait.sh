#!/bin/bash
# A stop waits for an open request, also across an upgrade in place. A shutdown stops no program before its requests end.
# needs: root curl openssl jq ss
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
gates ''
form
version v1 '' request_timeout=200 '[program:worker]' "command=$d/probe"
launch v1

hold 1 first
sv 1 stop shop:web >/dev/null 2>&1 &
await "the replica does not begin to stop" stopping shop:web_0
before=$(ingress_of 1)
must 0 sock 1 upgrade
await "the upgrade starts no ingress" has_new_ingress 1 "$before"
release first 'v1 n1 200'
await "the replica does not stop after its request" gives 'shop:web_0 +STOPPED.*' sv 1 status

must 0 sv 1 start shop:web
await "the worker does not run" runs worker 1
hold 1 second
mark
must 0 sock 1 shutdown
await "the port stays open" not listens "$(web_port 1)"
soon 1 seen down && wrong "a program has stopped before the request ended: $(events down)"
release second 'v1 n1 200'
await "the daemon does not end" dead "$(daemon 1)"
right "open requests outlast a stop with an upgrade, and a shutdown"
