#!/bin/bash
# A plain database gets a new name and rules, and so does an exclusive replica. The old and the new form must never run
# at once, even if depends_on names the new one. The first change must then fail and say why, and the second succeed.
# weight: 6
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=43440 nodes=2
mkdir "$d/set"
for n in $(seq $nodes); do fleet_node "$n" </dev/null; done
cluster
apply() { at 1 apply --yes --soak 1 "$d/set"; }
web() { printf '[program:web]\ncommand=sleep %s\nreplicas=2\n' "$1" >"$d/set/web.conf"; }
proxy() { printf '[program:proxy]\ncommand=sleep 1000\ndepends_on=%s\n' "$1" >"$d/set/proxy.conf"; }
web 1000
logged_program pg nodes=n2 >"$d/set/db.conf"
logged_program ledger replicas=1 exclusive=true nodes=n2 >"$d/set/ledger.conf"
apply >/dev/null || untried "the first set fails"

: >"$d/log"
web 2000
logged_program db autostart=false >"$d/set/db.conf"
lone_rule db '<identifiers>n2</identifiers>' >"$d/set/db.xml"
proxy db
ends_with 1 'The set adds db, .*because the set removes pg' apply
log_is ''
rm "$d/set/proxy.conf"
ends_with 0 'is in use' apply
log_is 'end pg,begin db'

: >"$d/log"
logged_program ledger autostart=false >"$d/set/ledger.conf"
lone_rule ledger >"$d/set/ledger.xml"
proxy ledger:ledger
ends_with 0 'is in use' apply
log_is 'end ledger,begin ledger'
right "no new program starts beside its predecessor"
