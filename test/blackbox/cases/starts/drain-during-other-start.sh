#!/bin/bash
# A node returns, and a slow program starts there, so the cluster stays in DISTRIBUTION. A user drains another node, from
# which one program can move and one cannot. The drain must end without waiting for the slow program.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43640 nodes=3
rules "$(application index 1 "$(optional index 1 n3)")
	$(application web 2 "$(optional web 1 n2,n1)")$(application local 2 "$(optional local 1 n2)")"
configure < <(group index slow:index && group web web && group local local)
cluster
await_running index:index web:web local:local
shut_down 3
await_loss 1 3
hold index
start 3
soon sees 1 STARTING index:index || untried "index does not begin to start: $(events)"

submit drain 1 drain n2
soon has_ended drain || wrong "the drain waits for index: $(events)"
sees 1 STARTING index:index || untried "index has not stayed STARTING"
happened 'start web n1' || wrong "web has not moved: $(reply drain)"
right "the drain has ended: $(reply drain)"
