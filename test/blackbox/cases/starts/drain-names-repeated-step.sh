#!/bin/bash
# A drain that repeats a migration must say so once on standard error, and name the element step_scope. That holds for
# remove-node too. A drain that repeats nothing, or only a step with a step_scope, stays silent.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43120 nodes=3
rules "$(application shop 1 "$(required migrate 1 '*' "$WAIT_EXIT")$(optional web 2 n1,n3,n2)$(optional mail 2 n2,n1,n3)")
	$(application wiki 1 "$(required mount 1 n3,n1,n2 "$WAIT_EXIT<step_scope>HOST</step_scope>")$(optional pages 2 n3,n1,n2)")"
configure < <(group shop step:migrate web mail && group wiki step:mount pages)
cluster
await_running shop:web shop:mail wiki:pages

# expect REPEATS N ARGS... runs a command on node N, which must repeat the migration and warn of it REPEATS times.
expect() {
	forget_events
	"$SUPERVISORCTL" -s "http://127.0.0.1:$((port + $2))" "${@:3}" >"$d/out" 2>"$d/err" </dev/null
	cat "$d/out" "$d/err"
	soon sees 1 RUNNING shop:web shop:mail wiki:pages || timed_out "${*:3} leaves programs down"
	[ "$(grep -c '^start migrate' "$d/events")" = "$1" ] || untried "${*:3} has caused these events: $(events)"
	[ "$(grep -c step "$d/err")" = "$1" ] || wrong "${*:3} should warn $1 times: $(cat "$d/err")"
	[ "$(grep -c 'shop:migrate.*step_scope' "$d/err")" = "$1" ] || wrong "${*:3} does not name the step and the element"
	grep -q step "$d/out" && wrong "${*:3} warns on standard output"
}
undrain() {
	local n
	at 1 undrain "$1" >/dev/null || untried "undrain $1 fails"
	for n in 1 2 3; do soon sees_serving $n "$1" || untried "n$n still sees $1 drained"; done
	soon settled || untried "the cluster does not come to rest"
}
sees_serving() { ! at "$1" nodes | grep -qi "^$2 .*drain"; }

expect 0 1 drain n3 # Only wiki moves.
undrain n3
expect 0 1 drain n2 # mail moves to n1, while web keeps running there.
expect 1 3 drain n1 n2
expect 0 3 drain n1
undrain n2
expect 1 1 remove-node n3
right "a drain warns once of each step that it repeats"
