#!/bin/bash
# A user restarts shop on n3, and n3 is shut down before the restart has ended. db and web have RESTART_PROCESS, so
# they must fail over to n2.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44540 nodes=3
rules "$(application shop 1 "$(required db 1 n3,n2)$(required web 2 n3,n2)" "$FAILOVER")"
# db stays STARTING on a node whose folder has the file "unready".
configure < <(group shop db web | sed '/^\[program:db\]/a ready_check=test ! -e %(here)s/unready\nready_timeout=600')
cluster
await_running shop:db shop:web
happened 'start web n3' || untried "web does not start on n3: $(events)"

touch "$d/3/unready"
forget_events
submit restart 3 restart 'shop:*'
soon happened 'start db n3' || untried "the restart does not begin: $(reply restart)"
soon sees 2 STARTING shop:db || untried "n2 does not see the start of db"
shut_down 3
soon happened 'start web n2' || wrong "shop has not failed over: $(at 1 why shop:db | head -n 1)"
soon happened 'start db n2' || wrong "web runs without db: $(events)"
right "db and web have failed over to n2"
