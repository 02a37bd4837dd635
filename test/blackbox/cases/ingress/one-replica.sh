#!/bin/bash
# One replica that starts slowly and ends abruptly: deploy, rollback and restart lose no request, and a process is ready at all times.
# needs: root curl ip ss unshare
# weight: 2
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1 delay=1 port=8000
version v2 delay=1 port=8000
gates
form
launch v1
traffic 1
changed() {
	clean "$1"
	[ "$(most_down web)" = 0 ] || wrong "during $1, no process was ready"
	now "after $1, web_0 is not alone, with $2, on its port" test "$(field 1,3,4 web)" = "web_0 $2 8000"
	expect "after $1" "web_0 $2 n1 200" ask 1 /
	mark
}
hold 1 order
websocket 1
mark
behind ship 1 v2
await "the old replica does not wait in STOPPING for its request" stopping shop:web_0
now "the spare is not web_1, with v2, on the next port" test "$(field 3,4 web_1)" = 'v2 8001'
soon 1 seen gone web_0 && wrong "the stop has not waited for the request"
release order 'web_0 v1 n1 200'
await 25 "an open WebSocket delays the stop" seen gone web_0
joined 0
changed deploy v2
must 0 sv 1 rollback shop
changed rollback v1
old=$(pid_of web)
must 0 sv 1 restart shop:web
now "restart has not ended the process" dead "$old"
changed restart v1
calm
right "$(wc -l <answers) requests and a slow one passed a deploy, a rollback and a restart"
