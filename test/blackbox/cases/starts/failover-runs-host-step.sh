#!/bin/bash
# A mount with the step_scope HOST and db may run on n2 or n3, and web of the same application keeps running on n1. n2 is
# lost, and the mount must run on n3 before db.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44750 nodes=3
rules "$(application store 1 "$(required mount 1 n2,n3 "$(step_scope HOST)")$(required db 2 n2,n3 "$FAILOVER")
	$(required web 3 n1)")"
configure < <(group store step:mount db web)
cluster
await_running store:db store:web
happened 'start db n2' || untried "db does not start on n2: $(events)"

forget_events
crash 2
soon happened 'start db n3' || wrong "db does not fail over: $(events)"
[ "$(events 'start|done')" = "start mount n3,done mount n3,start db n3" ] ||
	wrong "db has failed over without its mount: $(events)"
right "mount has run on n3 before db"
