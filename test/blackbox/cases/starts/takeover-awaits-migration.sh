#!/bin/bash
# The node that has received start_application is lost while the required migration runs on another node. The migration
# then fails, so "web" must never start. With CONTROL=1, no node is lost.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42400 nodes=3
rules "$(application shop 0 "$(required db 1 n3,n1)$(required migrate 2 n3,n1 "$WAIT_EXIT")$(required web 3 n3,n1)")"
configure < <(group shop db step:migrate web)
hold migrate
touch "$d/migrate.fails"
cluster
submit start 2 start_application CONFIG shop
for n in 1 2 3; do soon sees $n RUNNING shop:migrate || untried "the migration does not start: $(reply start)"; done

if [ -z "$CONTROL" ]; then
	crash 2
	await_loss 1 2
fi
soon 4 happened 'start web' && wrong "web has started while its required migration was running"
release migrate
soon sees 1 EXITED shop:migrate || timed_out "the migration does not end: $(events)"
soon 4 happened 'start web' && wrong "web has started although its required migration has failed"
right "web has not started without its migration"
