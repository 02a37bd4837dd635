#!/bin/bash
# A user starts the application "index", which takes very long to become RUNNING. Meanwhile the host of the unrelated
# application "web" dies. web must fail over without waiting for index. With CONTROL=1, the user does not start index.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42300 nodes=3
rules "$(application web 1 "$(optional web 1 n3,n2)" "$FAILOVER")
	$(application index 0 "$(optional index 1 n1)" "$FAILOVER")"
configure < <(group web web && group index slow:index)
hold index
cluster
await_running web:web
happened 'start web n3' || untried "web does not start on n3: $(events)"
if [ -z "$CONTROL" ]; then
	submit start 1 start_application CONFIG index
	soon sees 1 STARTING index:index || untried "index does not begin to start: $(reply start)"
fi

crash 3
await_loss 1 3
soon happened 'start web n2' || wrong "web stays down while index is starting; doctor says: $(at 1 doctor | head -n 1)"
right "web has failed over"
