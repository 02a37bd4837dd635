#!/bin/bash
# The node that has received stop_application is lost while the first of three programs is stopping. The cluster must
# stop the other two, in the order of the sequence. With CONTROL=1, no node is lost.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42410 nodes=3
rules "$(application shop 1 "$(required db 1 n3)$(required api 2 n1)$(required web 3 n3)")"
configure < <(group shop db api web)
cluster
await_running shop:db shop:api shop:web

forget_events
hold web
hold api
submit stop 2 stop_application shop
for n in 1 2 3; do soon sees $n STOPPING shop:web || untried "web does not begin to stop: $(reply stop)"; done
if [ -z "$CONTROL" ]; then
	crash 2
	await_loss 1 2
fi
soon 2 happened 'stopping (api|db)' && wrong "the sequence does not wait for web: $(events)"
release web
soon happened 'stopping api' || wrong "the sequence does not continue after web: $(events)"
soon 2 happened 'stopping db' && wrong "the sequence does not wait for api: $(events)"
release api
soon sees 1 STOPPED shop:db shop:api shop:web || wrong "the sequence does not reach its end: $(events)"
happened start && wrong "the cluster has started a stopped program again: $(events)"
right "the sequence has stopped all programs in order"
