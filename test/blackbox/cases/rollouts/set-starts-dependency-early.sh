#!/bin/bash
# A set has a mount and a database with rules, and web replicas whose depends_on names the database. The first apply must
# succeed. After a wrong folder has replaced the set, apply --back must bring the site back, and stop the wrong program first.
# weight: 5
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=43010 nodes=2
mkdir "$d/set"
for n in $(seq $nodes); do fleet_node "$n" </dev/null; done
cluster
apply() { at 1 apply --yes --soak 1 "${1:-$d/set}"; }
{
	logged_step mount 4
	logged_program db autostart=false
	logged_program web replicas=2 depends_on=db
	printf '[group:shop]\nprograms=mount,db,web\n'
} >"$d/set/shop.conf"
echo '<root><application name="shop"><start_sequence>1</start_sequence><programs>
	<program name="mount"><identifiers>n2</identifiers><start_sequence>1</start_sequence><wait_exit>true</wait_exit><required>true</required></program>
	<program name="db"><identifiers>n2</identifiers><start_sequence>2</start_sequence></program>
	</programs></application></root>' >"$d/set/rules.xml"
ends_with 0 'is in use' apply
log_is 'done mount,begin db,begin web,begin web'

mkdir "$d/wrong"
logged_program other >"$d/wrong/other.conf"
ends_with 0 'is in use' apply "$d/wrong"
: >"$d/log"
ends_with 0 'is in use' at 2 apply --back --yes --soak 1
log_is 'end other,end other,done mount,begin db,begin web,begin web'
right "the database starts before the replicas that name it, also when going back"
