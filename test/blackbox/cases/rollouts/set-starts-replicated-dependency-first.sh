#!/bin/bash
# A set adds a database with replicas that only the last node may run, and restarts the web replicas that name it in
# depends_on. That node must change first. With --first on another node, the set is refused before anything stops.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=43040 nodes=2
mkdir "$d/set"
for n in $(seq $nodes); do fleet_node "$n" </dev/null; done
cluster
apply() { at 1 apply --yes --soak 1 "$@" "$d/set"; }
logged_program web replicas=2 >"$d/set/web.conf"
apply >/dev/null || untried "the first set fails"

logged_program db replicas=1 nodes=n2 >"$d/set/db.conf"
logged_program web replicas=2 depends_on=db >"$d/set/web.conf"
: >"$d/log"
ends_with 1 'web would wait in vain for db.*omit --first' apply --first n1
log_is ''
ends_with 0 'is in use' apply
log_is '(end web,begin db|begin db,end web),begin web,end web,begin web'
right "the node of the database has changed first"
