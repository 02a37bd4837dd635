#!/bin/bash
# The only node of a cluster is killed after a user has stopped programs with rules, of which one has autostart. Its
# successor starts only the others. A shutdown then forgets the stops.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44170 nodes=1
rules "$(application shop 1 "$(optional db 1 n1)$(optional web 2 n1)")$(application mail 1 "$(optional spool 1 n1)")"
configure < <(group shop db web && group mail spool | sed s/autostart=false/autostart=true/)
cluster
await_running shop:db shop:web mail:spool
ends_with 0 '' at 1 stop_application mail
ends_with 0 stopped at 1 stop shop:web
crash 1
forget_events
cluster
await_running shop:db
soon 5 happened 'start (web|spool)' && wrong "the crash has undone a stop: $(events)"
shut_down 1
cluster
soon sees 1 RUNNING shop:web mail:spool || wrong "a shutdown has not ended the stops: $(events)"
right "only a crash keeps the stops"
