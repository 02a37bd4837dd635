#!/bin/bash
# The rules allow the database only on n1. An operator on n2 starts and restarts programs alone and with "GROUP:*". Each
# must start on n2 if the rules allow that, and otherwise on an allowed node, which the command names.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43670 nodes=2
full='<expected_loading>100</expected_loading>'
rules "$(application shop 0 "$(required db 1 n1)$(required migrate 2 n1,n2 "$WAIT_EXIT")$(required web 3 n1,n2)")
	$(application big 1 "$(optional first 1 n1,n2 "$full")$(optional second 0 n1,n2 "$full")")"
configure < <(group shop db step:migrate web export && group big first second)
cluster
await_running big:first

ends_with 0 'shop:db: started.*placed it on n1' at 2 start shop:db
soon happened 'start db n1' || wrong "db has not started on n1: $(events)"
ends_with 0 '^shop:web: started$' at 2 start shop:web
soon happened 'start web n2' || wrong "web has not stayed on n2: $(events)"
happened 'start migrate' && wrong "the start of one process has run a step that is tied to no host"
ends_with 0 '^big:second: started$' at 2 start big:second
ends_with 0 stopped at 2 stop big:second
ends_with 1 'already running on n1' at 2 start shop:db

ends_with 0 stopped at 2 stop 'shop:*'
soon sees 2 STOPPED shop:db shop:web big:second || timed_out "the stop is not seen: $(events)"
forget_events
ends_with 0 'shop:web: started' at 2 start 'shop:*'
soon happened 'start web' && soon happened 'start export n2' || wrong "the group has not started: $(events)"
[ "$(events 'start db|done migrate|start web')" = 'start db n1,done migrate n2,start web n2' ] ||
	wrong "the group has not followed its rules: $(events)"

ends_with 0 stopped at 2 stop shop:db
soon sees 2 STOPPED shop:db || timed_out "the stop is not seen: $(events)"
ends_with 0 'n2 shop:db: started' at 2 start --nodes n2 shop:db
soon happened 'start db n2' || wrong "--nodes has not forced the node: $(events)"
ends_with 0 stopped at 2 stop shop:db
soon sees 2 STOPPED shop:db || timed_out "the stop is not seen: $(events)"
ends_with 0 'placed it on n1' at 2 restart shop:db

ends_with 0 stopped at 2 stop shop:export
ends_with 0 drained at 1 drain n2
ends_with 0 stopped at 2 stop shop:web
soon sees 2 STOPPED shop:web || timed_out "the stop is not seen: $(events)"
ends_with 0 'shop:web: started.*placed it on n1' at 2 start shop:web
right "each start has obeyed the rules"
