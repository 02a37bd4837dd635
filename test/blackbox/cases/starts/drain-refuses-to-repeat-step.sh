#!/bin/bash
# A drain or a removal that would repeat a migration without a step_scope is refused before anything changes, even with
# --force. --repeat-steps accepts the repetition. A step with a step_scope needs no flag.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43120 nodes=3
rules "$(application shop 1 "$(required migrate 1 '*' "$WAIT_EXIT")$(optional web 2 n1,n3,n2)$(optional mail 2 n2,n1,n3)")
	$(application wiki 1 "$(required mount 1 n3,n1,n2 "$(step_scope HOST)")$(optional pages 2 n3,n1,n2)")"
configure < <(group shop step:migrate web mail && group wiki step:mount pages)
cluster
await_running shop:web shop:mail wiki:pages

# accepted REPEATS N ARGS... runs a command on node N, which must succeed and repeat the migration REPEATS times.
accepted() {
	forget_events
	ends_with 0 '' at "${@:2}"
	soon sees 1 RUNNING shop:web shop:mail wiki:pages || timed_out "${*:3} leaves programs down"
	[ "$(grep -c '^start migrate' "$d/events")" = "$1" ] || wrong "${*:3} has caused these events: $(events)"
}
# refused N ARGS... runs a command on node N, which must fail and change nothing.
refused() {
	forget_events
	ends_with 1 'shop:migrate.*step_scope.*--repeat-steps' at "$@"
	sees_serving 1 n1 || wrong "${*:2} has marked n1 as drained"
	[ -z "$(events)" ] || wrong "${*:2} has caused these events: $(events)"
}
undrain() {
	local n
	at 1 undrain "$1" >/dev/null || untried "undrain $1 fails"
	for n in 1 2 3; do soon sees_serving $n "$1" || untried "n$n still sees $1 drained"; done
	soon settled || untried "the cluster does not come to rest"
}
sees_serving() { ! at "$1" nodes | grep -qi "^$2 .*drain"; }

accepted 0 1 drain n3 # Only wiki moves.
undrain n3
refused 3 drain n1 n2
accepted 0 1 drain n2 # mail moves to n1, while web keeps running there.
refused 1 drain --force n1
refused 3 drain --no-wait n1
refused 3 remove-node n2 n1
accepted 1 3 drain --repeat-steps n1
accepted 0 3 drain n1
undrain n2
accepted 1 1 remove-node --repeat-steps n3
right "a drain repeats a step only with --repeat-steps"
