#!/bin/bash
# n2 is suspended for so long that the cluster starts the database on n3, and repeats a migration there that does not end.
# When n2 returns, the second database must stop without waiting for the migration.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43660 nodes=3
rules "$(application shop 1 "$(required db 1 n2,n3)$(required migrate 2 n2,n3 "$WAIT_EXIT")$(required web 3 n2,n3)" "$FAILOVER")"
configure < <(group shop db step:migrate web)
cluster
await_running shop:web
hold migrate
kill -STOP "$node2"
soon happened 'start migrate n3'
status=$?
# Two copies that have started within seconds of each other count as a double start, which has its own remedy.
soon 7 happened 'start web n3'
kill -CONT "$node2"
[ $status = 0 ] || untried "the migration is not repeated on n3: $(events)"
soon happened 'stopped db n3' || wrong "the second database runs for as long as the migration: $(events)"
happened 'stopping db n2' && wrong "the first database has stopped too: $(events)"
right "the second database has stopped during the migration"
