#!/bin/bash
# A required program waits for a dependency, so the cluster defers the rest of its sequence. A user stops one of the
# deferred programs. That program must stay down when the sequence continues.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43650 nodes=2
rules "$(application shop 0 "$(required db 1 n1)$(optional web 2 n2)$(optional mail 2 n2)")"
node 1 "rules_files=$d/rules.xml" < <(group shop web mail db && echo depends_on=disk)
node 2 "rules_files=$d/rules.xml" < <(group shop web mail && group disk disk)
cluster
submit start 1 start_application CONFIG shop
soon has_ended start || untried "the sequence is not deferred: $(events)"
soon eval 'at 2 why shop:web | grep -q "starts after shop:db"' || untried "web is not deferred: $(at 2 why shop:web)"

ends_with 0 '^shop:web: stopped$' at 2 stop shop:web
at 2 start disk >/dev/null
soon happened 'start mail' || timed_out "the sequence does not continue: $(events)"
soon 2 happened 'start web' && wrong "web starts after its stop"
right "the stop has withdrawn the deferred start"
