#!/bin/bash
# A lost host makes the cluster restart an application. Meanwhile a user stops one program that is STOPPING, and one that
# waits for its turn to stop. Both must stay down.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44060 nodes=3
rules "$(application shop 1 "$(optional db 1 n1)$(optional cache 2 n1)$(optional api 3 n2,n3)" \
	'<running_failure_strategy>RESTART_APPLICATION</running_failure_strategy>')"
configure < <(group shop db cache api)
cluster
await_running shop:db shop:cache shop:api

hold cache
forget_events
crash 2
soon sees 3 STOPPING shop:cache || untried "the application is not restarted: $(events)"
submit cache 3 stop shop:cache
submit db 1 stop shop:db
# This wait gives the requests time to arrive. A request that arrives later must have the same result.
soon 3 eval 'has_ended cache && has_ended db'
release cache

soon has_succeeded cache && soon has_succeeded db || wrong "a stop fails: $(reply cache) $(reply db)"
soon happened 'start api n3' || wrong "the restart does not go on: $(events)"
soon sees 3 STOPPED shop:db shop:cache || wrong "a stopped program runs again: $(events)"
right "the stops hold"
