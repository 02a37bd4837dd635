#!/bin/bash
# The host that runs the prepare_once of a set loses power. No process may change, and the next migration needs --force, which
# passes no other check. The host must not migrate when it returns and catches up.
# weight: 2
. "$(dirname "$0")/../lib.bash"
nodes=2
. "$(dirname "$0")/../apps.bash"
mkdir "$d/set"
install -m 666 /dev/null "$d/log"
script "$d/migrate" "echo \$CASE_NODE >>$d/log; [ \$CASE_NODE = n1 ] || sleep 1000"
cat >"$d/set/pipe.conf" <<-X
	[program:worker]
	command=$d/probe
	replicas=all
	startsecs=0
	prepare_once=$d/migrate
X
apply() { sv 1 apply --yes --soak 0 "$@" "$d/set"; }
migrated_on() { [ "$(xargs <"$d/log")" = "$1" ]; }
bare

apply --first n2 >"$d/said" 2>&1 &
client=$!
await "the migration does not begin" migrated_on n2
off 2
wait $client && wrong "apply succeeds although its migration was cut off"
seen begin && wrong "a worker has started without its migration"

ends_with 1 'may still be running on n2.*--force' apply --without-missing
ends_with 1 'without-missing' apply --force
now "a refused apply has begun a migration" migrated_on n2
ends_with 0 'warning: prepare_once of set 1 may still be running on n2' apply --without-missing --force

boot 2
await "the returning node does not catch up" on worker "n1 n2"
now "the migration has not run exactly once for each accepted apply" migrated_on "n2 n1"
right "the lost migration was repeated only with --force"
