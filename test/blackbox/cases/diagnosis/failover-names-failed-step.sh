#!/bin/bash
# The host of a whole application dies, and the migration that the failover repeats fails. The error of the later
# program, which is the text of its alert, must name that step.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=29880 nodes=3
rules "$(application shop 1 "$(required db 1 n3,n2)$(required migrate 2 n3,n2 "$WAIT_EXIT")
	$(required web 3 n3,n2)" "$FAILOVER")"
configure < <(group shop db step:migrate web)
cluster
await_running shop:db shop:web
touch "$d/migrate.fails"
crash 3
soon happened 'failed migrate n2' || untried "the failover does not repeat the migration: $(events)"

names_step() {
	said=$(at "$1" doctor)
	grep -q 'shop:web.*its node is lost; it starts after shop:migrate, which is required and is EXITED' <<<"$said"
}
for n in 1 2; do
	soon names_step $n || wrong "doctor on n$n does not name the step: $said"
done
echo "$said"
right "doctor names the failed step that halts the failover"
