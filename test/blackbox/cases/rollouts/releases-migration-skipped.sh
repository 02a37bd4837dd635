#!/bin/bash
# Only n2 can reach the database, so only n2 has prepare_once. deploy must run it.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31790 nodes=2
for n in $(seq $nodes); do
	node "$n" <<X
[release:shop]
path=%(here)s/srv
$([ "$n" = 2 ] || [ -n "$CONTROL" ] && echo "prepare_once=touch $d/migrated")
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
X
	mkdir "$d/$n/srv"
done
cluster
release v1
ends_with 0 'release 1 of shop is in use' at 1 deploy shop "$d/v1" --soak 0
[ -e "$d/migrated" ] || wrong "the migration did not run"
right "the migration ran"
