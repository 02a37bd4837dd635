#!/bin/bash
# A node is upgraded in place while "restart all" waits for a slow program. Its idle copy of a program with rules, which
# runs on another node, must not start.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=46310 nodes=2
rules "$(application shop 1 "$(optional db 1 n2,n1)")"
configure <<X
$(group shop db)
$(group host slow)
X
cluster
await_running shop:db
ends_with 0 '' at 1 start host:slow
soon happened "start slow n1" || untried "the slow program does not start"
forget_events
hold slow
submit restart 1 restart all
soon happened "stopping slow n1" || untried "the restart does not begin: $(reply restart)"
at 1 upgrade >"$d/said" || untried "the upgrade fails: $(cat "$d/said")"
release slow
soon happened "start slow n1" || wrong "the slow program stays down: $(reply restart)"
soon has_ended restart || timed_out "the restart does not end"
soon 5 happened "start db" && wrong "db was started again: $(events)"
right "db runs only on n2"
