#!/bin/bash
# A playbook starts an application on all three hosts at once. The migration must run once, on one node, and every
# command must end with the result of that run. The step of shop has a predecessor, and that of wiki has none.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43240 nodes=3
rules "$(application shop 0 "$(required db 1 '*')$(required migrate 2 '*' "$(step_scope CLUSTER)")$(optional web 3 '*')")
	$(application wiki 0 "$(required index 1 '*' "$WAIT_EXIT")$(optional pages 2 '*')")"
configure < <(group shop db step:migrate web && group wiki step:index pages)
cluster

# race STATUS APPLICATION:STEP ARGS... runs a command on all nodes. It holds the step until each node has the command.
# With LATE=1, n3 gets its command only when the step runs.
race() {
	local n application=${2%:*} step=${2#*:}
	forget_events
	hold "$step"
	for n in 1 2 3; do
		[ "$n$LATE" != 31 ] || soon sees 3 RUNNING "$application:$step"
		submit "c$n" $n "${@:3}"
	done
	soon happened "start $step" || wrong "${*:3} does not start the step: $(reply c1)"
	soon is_starting_everywhere || untried "not all nodes have begun ${*:3}"
	release "$step"
	for n in 1 2 3; do
		soon has_ended "c$n" || timed_out "${*:3} does not end on n$n"
		[ "$(cat "$d/c$n.status")" = "$1" ] || wrong "${*:3} should end with $1 on n$n: $(reply "c$n")"
	done
	[ "$(grep -c "^start $step" "$d/events")" = 1 ] || wrong "${*:3} has caused these events: $(events)"
	at 1 stop_application "$application" >/dev/null
	soon settled || untried "the cluster does not come to rest"
	for n in 1 2 3; do soon is_stopped $n "$application" || untried "n$n still sees $application running"; done
}
is_starting_everywhere() { at 1 sstate | grep -q ":$((port + 1))'.*:$((port + 2))'.*:$((port + 3))'"; }
is_stopped() { ! at "$1" sstatus "$2:*" | grep -qE 'STARTING|RUNNING|STOPPING'; }

race 0 shop:migrate start 'shop:*'
race 0 wiki:index start 'wiki:*'
race 0 wiki:index start wiki
touch "$d/index.fails"
LATE=1 race 7 wiki:index start 'wiki:*'
right "simultaneous starts share one run of a step"
