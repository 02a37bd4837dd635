#!/bin/bash
# The step "mount" and then "db" may run on n2 or n3. n2 is lost, so the whole application moves to n3. As in Python
# Supvisors, the mount must run there before the database. With CONTROL=1, the application is SINGLE_INSTANCE.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42330 nodes=3
rules "$(application store 1 "$(required mount 1 n2,n3 "$WAIT_EXIT")$(required db 2 n2,n3 "$FAILOVER")" \
	"${CONTROL:+<distribution>SINGLE_INSTANCE</distribution><identifiers>n2,n3</identifiers>}")"
configure < <(group store step:mount db)
cluster
await_running store:db
happened 'start db n2' || untried "db does not start on n2: $(events)"

forget_events
crash 2
soon happened 'start db n3' || wrong "db does not fail over: $(events)"
[ "$(events 'start|done')" = "start mount n3,done mount n3,start db n3" ] ||
	wrong "db has failed over without its mount: $(events)"
right "mount has run on n3 before db"
