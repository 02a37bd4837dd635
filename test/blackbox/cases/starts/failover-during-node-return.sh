#!/bin/bash
# After a reboot of n1, "search" takes very long to pass its ready_check. Meanwhile n3 shuts down. It runs "web", which
# comes earlier in the start order and must fail over without waiting for search. With CONTROL=1, search is ready at once.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42310 nodes=3
rules "$(application web 1 "$(optional web 1 n3,n2)" "$FAILOVER")
	$(application search 2 "$(optional search 1 n1)" "$FAILOVER")"
configure < <(group web web && group search slow:search)
cluster
await_running web:web search:search
happened 'start web n3' || untried "web does not start on n3: $(events)"

shut_down 1
await_loss 2 1
forget_events
[ -n "$CONTROL" ] || hold search
start 1
soon happened 'start search' || untried "search does not start after the reboot"
shut_down 3
soon happened 'start web n2' || wrong "web stays down while search is starting; doctor says: $(at 2 doctor | head -n 1)"
right "web has failed over"
