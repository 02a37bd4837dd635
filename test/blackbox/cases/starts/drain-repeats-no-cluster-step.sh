#!/bin/bash
# A database, a migration with the step_scope CLUSTER and a web server run on n1, which a user drains. The programs must
# move without a second migration.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44730 nodes=3
rules "$(application shop 1 "$(required db 1 '*')$(required migrate 2 '*' "$(step_scope CLUSTER)")$(optional web 3 '*')" \
	"$FAILOVER")"
configure < <(group shop db step:migrate web)
cluster
await_running shop:db shop:web
happened 'start web n1' || untried "web does not start on n1: $(events)"

forget_events
at 2 drain n1 >"$d/reply"
soon happened 'start web n2' || wrong "web has not moved: $(events); $(cat "$d/reply")"
happened 'start migrate' && wrong "the drain has repeated the migration: $(events)"
right "web has moved, and the migration has run once"
