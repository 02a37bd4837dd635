#!/bin/bash
# A user restarts an application, and sends stop_application while its programs are still stopping. The later command
# must win, so nothing may run afterwards. With CONTROL=1, the stop comes after the restart has ended.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42380 nodes=2
rules "$(application shop 1 "$(required db 1 '*')$(required web 2 '*')")"
configure < <(group shop db web)
cluster
await_running shop:db shop:web

[ -n "$CONTROL" ] || hold web
submit restart 1 restart_application CONFIG shop
soon happened 'stopping web' || untried "the restart does not stop web: $(reply restart)"
[ -z "$CONTROL" ] || soon has_succeeded restart || untried "the restart fails: $(reply restart)"
submit stop 1 stop_application shop
# This wait gives the request time to arrive. A request that arrives later must have the same result.
soon 3 has_ended stop
release web

soon has_ended stop && soon has_ended restart || wrong "the commands do not end: $(events)"
runs_anything() { at 1 sstatus | grep -qE 'STARTING|RUNNING'; }
soon 3 runs_anything && wrong "shop runs although stop_application came last, which says: $(reply stop)"
has_succeeded stop || wrong "shop is stopped, but stop_application fails: $(reply stop)"
right "the later stop has won"
