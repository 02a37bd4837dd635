#!/bin/bash
# An operator uses the bare name of an application with start, restart and stop. The name means the start sequence and what
# was running, on the nodes that the rules choose. It must never start "export", which has no start_sequence.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43690 nodes=2
rules "$(application shop 0 "$(required db 1 n1,n2)$(required migrate 2 n1,n2 "$WAIT_EXIT")$(required web 3 n1,n2)")"
configure < <(group shop db step:migrate web export && group plain tool)
# A program with autorestart=false would be a manual task, which a restart leaves alone.
sed -i '/^\[program:export\]/,/^command/s/^autorestart=false/autorestart=true/' "$d"/[12]/s.conf
sequence='start db n1,done migrate n1,start web n1'
expect_sequence() {
	soon happened 'start web'
	[ "$(events 'start db|done migrate|start web')" = "$sequence" ] || wrong "$1 has not followed the rules: $(events)"
}
cluster

ends_with 0 'shop:web: started' at 2 start shop
expect_sequence start
ends_with 0 '^$' at 2 start shop
soon at 2 status shop || wrong "status takes a finished step or a program for users for a failure: $(at 2 status shop)"
forget_events
ends_with 0 'shop:web: stopped.*shop:web: started' at 2 restart shop
expect_sequence restart
happened 'start export' && wrong "a program without a start_sequence has started: $(events)"

ends_with 0 started at 2 start shop:export
soon happened 'start export n2' || untried "export does not start: $(events)"
forget_events
ends_with 0 'shop:export: started' at 2 restart shop
expect_sequence "the second restart"
soon happened 'start export n2' || wrong "the restart has left out a program that was running: $(events)"

forget_events
ends_with 0 'shop:db: stopped' at 2 stop shop
[ "$(events 'stopped (db|web)')" = 'stopped web n1,stopped db n1' ] && happened 'stopped export' ||
	wrong "the stop has not followed the rules: $(events)"
ends_with 3 STOPPED at 2 status shop
ends_with 1 'no such process' at 2 start plain
right "the name has selected the start sequence and what was running"
