#!/bin/bash
# A user stops an application, and sends start_application while its first program is still stopping. The later command
# must win, so the whole application must run afterwards. With CONTROL=1, the start comes after the stop has ended.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42390 nodes=2
rules "$(application shop 1 "$(required db 1 n1)$(required web 2 n2)")"
configure < <(group shop db web)
cluster
await_running shop:db shop:web

forget_events
[ -n "$CONTROL" ] || hold web
submit stop 1 stop_application shop
soon happened 'stopping web' || untried "web does not begin to stop: $(reply stop)"
[ -z "$CONTROL" ] || soon has_succeeded stop || untried "the stop fails: $(reply stop)"
submit start 1 start_application CONFIG shop
# This wait gives the request time to arrive. A request that arrives later must have the same result.
soon 3 has_ended start
release web

soon has_ended start && soon has_ended stop || wrong "the commands do not end: $(events)"
has_succeeded start || wrong "start_application came last, but fails: $(reply start); the programs did: $(events)"
soon happened 'start web' && soon sees 1 RUNNING shop:db shop:web || wrong "shop does not run: $(events)"
forget_events
soon 2 happened stopping && wrong "the earlier stop has continued after the start: $(events)"
right "the later start has won"
