#!/bin/bash
# A user runs restart_application through n1. n3, which runs shop, falls silent while web is starting there, and returns
# after the failover. Each program must end up with one copy.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44600 nodes=3
rules "$(application shop 1 "$(required db 1 n3,n2)$(required web 2 n3,n2)" "$FAILOVER")"
# web stays STARTING on a node whose folder has the file "unready".
configure < <(group shop db web | sed '/^\[program:web\]/a ready_check=test ! -e %(here)s/unready\nready_timeout=600')
cluster
await_running shop:db shop:web
happened 'start web n3' || untried "web does not start on n3: $(events)"

touch "$d/3/unready"
forget_events
submit restart 1 restart_application CONFIG shop
soon happened 'start web n3' || untried "the restart does not begin: $(reply restart)"
soon sees 2 STARTING shop:web || untried "n2 does not see the start of web"
# Two copies that have started within seconds of each other count as a double start, which has its own remedy.
soon 3 has_ended restart && untried "the restart has ended too early: $(reply restart)"
kill -STOP "$node3"
soon happened 'start web n2'
status=$?
rm "$d/3/unready"
kill -CONT "$node3"
[ $status = 0 ] || wrong "web does not fail over to n2: $(events)"
copies() {
	for n in 1 2 3; do
		at "$n" status --nodes "n$n" "shop:$1" | grep -qE 'RUNNING|STARTING' && echo "n$n"
	done | xargs
}
runs_once() { settled && [[ $(copies db) == n? && $(copies web) == n? ]]; }
soon runs_once || wrong "after the return of n3, db runs on '$(copies db)', and web on '$(copies web)'"
right "db and web run once"
