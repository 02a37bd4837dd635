#!/bin/bash
# A set adds a database with rules, and changes the replicas so that they need it, without depends_on. The failure must name
# the database and depends_on, and following that advice must work.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=43030 nodes=2
mkdir "$d/set"
for n in $(seq $nodes); do fleet_node "$n" </dev/null; done
cluster
apply() { at 1 apply --yes --soak 1 "$d/set"; }
printf '[program:web]\ncommand=sleep 1000\nreplicas=2\n' >"$d/set/web.conf"
apply >/dev/null || untried "the first set fails"
logged_program store autostart=false >"$d/set/store.conf"
lone_rule store '<identifiers>n2</identifiers>' >"$d/set/rules.xml"
printf '[program:web]\ncommand=sh -c "grep -q store %s/log && exec sleep 2000"\nreplicas=2\nstartretries=1\n' "$d" >"$d/set/web.conf"
ends_with 1 'The set adds store, which had not started yet.*depends_on' apply
echo depends_on=store >>"$d/set/web.conf"
ends_with 0 'is in use' apply
right "the failure names the database and depends_on"
