#!/bin/bash
# n1 runs start_application and waits for a step. A user sends a stop to n2: first stop_process for a required program
# that has not started yet, and in a second round stop_application. Both must withdraw the pending starts. The step is
# optional, so that its interruption alone does not end the sequence. With CONTROL=1, the stops follow the start.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42420 nodes=2
rules "$(application shop 0 "$(optional warmup 1 n1 "$WAIT_EXIT")$(required web 2 n1)$(optional mail 3 n2)")"
configure < <(group shop step:warmup web mail)
cluster

knows_of_stop() { at 1 why shop:web | grep -qE 'stopped|stop_'; }
stop_during_start() {
	hold warmup
	submit start 1 start_application CONFIG shop
	soon sees 2 RUNNING shop:warmup || untried "the step does not start: $(reply start)"
	if [ -n "$CONTROL" ]; then
		release warmup
		soon has_succeeded start && soon happened 'start mail' || untried "shop does not start: $(reply start)"
		await_running shop:web shop:mail
	fi
	forget_events
	submit stop 2 "$@"
	soon has_ended stop || wrong "$1 waits for the earlier start"
	# The stop must reach n1 before the step ends. The case does not depend on the words of "why", so it continues anyway.
	soon 5 knows_of_stop
	release warmup
	soon has_ended start || wrong "start_application still waits after $1"
	soon 2 happened 'start (web|mail)' && wrong "after $1, which says '$(reply stop)', the sequence continues: $(events)"
}
stop_during_start stop_process shop:web
[ -z "$CONTROL" ] || at 1 stop_application shop >/dev/null
stop_during_start stop_application shop
right "both stops have withdrawn the pending starts"
