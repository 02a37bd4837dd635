#!/bin/bash
# The host of a whole application dies, and the failover waits for the migration. doctor and apps must name that wait
# in the error of each program, which is the text of its alert, and must advise no start.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=29870 nodes=3
rules "$(application shop 1 "$(required db 1 n3,n2)$(required migrate 2 n3,n2 "$WAIT_EXIT")
	$(optional api 3 n3,n2)$(optional mail 3 n3,n2)" "$FAILOVER")"
configure < <(group shop db step:migrate api mail)
cluster
await_running shop:db shop:api shop:mail
hold migrate
crash 3
soon happened 'start migrate n2' || untried "the failover does not repeat the migration: $(events)"

names_wait() {
	said=$(at "$@")
	[ "$(grep -cE 'shop:(api|mail).*its node is lost.*waits for shop:migrate' <<<"$said")" = 2 ]
}
for n in 1 2; do
	soon sees $n RUNNING shop:migrate || untried "n$n does not see the migration"
	soon names_wait $n doctor || wrong "doctor on n$n does not name the wait: $said"
	echo "$said"
	grep -qE 'supervisorctl (re)?start' <<<"$said" && wrong "doctor on n$n advises a start during the failover"
done
soon names_wait 1 apps shop || wrong "apps does not name the wait: $said"
echo "$said"
release migrate
soon sees 1 RUNNING shop:api shop:mail || timed_out "shop does not fail over: $(events)"
[[ $(at 1 doctor) != *'waits for shop:migrate'* ]] || wrong "the errors stay"
right "doctor and apps name the step that the failover waits for"
