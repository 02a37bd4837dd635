#!/bin/bash
# A required step fails in shop, which has a start_sequence, and in wiki, which has none. doctor and why must advise
# "start shop" with its price, and only the step of wiki. No advice may start a later program, not even while the step runs
# again, and the advised commands must work as typed.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=29860 nodes=2
rules "$(application shop 1 "$(required db 1 '*')$(required migrate 2 '*' "$WAIT_EXIT")$(optional api 3 '*')")
	$(application wiki 0 "$(required unpack 1 '*' "$WAIT_EXIT")$(optional pages 2 '*')")"
configure < <(group shop db step:migrate api && group wiki step:unpack pages)
touch "$d/migrate.fails" "$d/unpack.fails"
cluster
soon happened 'failed migrate' || untried "the migration does not fail: $(events)"
at 1 start wiki >/dev/null
soon happened 'failed unpack' || untried "the step of wiki does not fail: $(events)"

# advises PATTERN ARGS... succeeds if the output of a command on n2 matches. It ends the case at any harmful advice.
advises() {
	said=$(at 2 "${@:2}")
	grep -qE 'supervisorctl (re)?start[^;]* (shop:api|wiki:pages)|supervisorctl start wiki( |$)' <<<"$said" &&
		wrong "$2 advises a start that passes or repeats a step: $said"
	[[ $said =~ $1 ]]
}
start_shop='supervisorctl start shop [^;]*can repeat finished steps'
for name in shop:migrate shop:api; do
	soon advises "$start_shop" why $name || wrong "why $name does not advise the start of shop: $said"
done
soon advises 'start_process CONFIG wiki:unpack' why wiki:pages || wrong "why does not advise the step of wiki: $said"
soon advises "$start_shop" doctor || wrong "doctor does not advise the start of shop: $said"

rm "$d/migrate.fails" "$d/unpack.fails"
hold migrate
submit step 1 start_process CONFIG shop:migrate
soon sees 2 RUNNING shop:migrate || untried "the migration does not run again: $(events)"
advises '' doctor
advises '' why shop:api
submit rest 1 start shop
release migrate
soon happened 'start api' || wrong "start shop does not start the API: $(events)"
[[ $(events 'done migrate|start api') == done* ]] || wrong "the API has not waited for the migration: $(events)"

ends_with 0 started at 1 start_process CONFIG wiki:unpack
soon happened 'done unpack' || timed_out "the step of wiki does not end: $(events)"
right "the advice after a failed step starts no later program early"
