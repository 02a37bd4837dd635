#!/bin/bash
# n1 falls silent while it restarts an application for a user, so the other nodes finish the restart. When n1 is back, the
# cluster must stop the copies that it has added.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44560 nodes=3
rules "$(application shop 1 "$(required db 1 n1,n2)$(required web 2 n1,n2)" "$FAILOVER")"
# db stays STARTING on a node whose folder has the file "unready".
configure < <(group shop db web | sed '/^\[program:db\]/a ready_check=test ! -e %(here)s/unready\nready_timeout=600')
cluster
await_running shop:db shop:web
happened 'start web n1' || untried "web does not start on n1: $(events)"

touch "$d/1/unready"
forget_events
submit restart 1 restart_application CONFIG shop
soon happened 'start db n1' || untried "the restart does not begin: $(reply restart)"
soon sees 2 STARTING shop:db || untried "n2 does not see the start of db"
# Two copies that have started within seconds of each other count as a double start, which has its own remedy.
soon 3 has_ended restart && untried "the restart has ended too early: $(reply restart)"
kill -STOP "$node1"
soon happened 'start web n2'
status=$?
rm "$d/1/unready"
kill -CONT "$node1"
[ $status = 0 ] || wrong "web does not fail over to n2: $(events)"
copies() {
	for n in 1 2 3; do
		at "$n" status --nodes "n$n" "shop:$1" | grep -qE 'RUNNING|STARTING' && echo "n$n"
	done | xargs
}
runs_once() { settled && [[ $(copies db) == n? && $(copies web) == n? ]]; }
soon runs_once || wrong "after the return of n1, db runs on '$(copies db)', and web on '$(copies web)'"
right "db and web run once"
