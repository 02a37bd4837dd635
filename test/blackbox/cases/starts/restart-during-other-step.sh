#!/bin/bash
# The application "reports" runs its long first step, and a user restarts the unrelated application "web". The cluster
# must not leave web down until that step has ended. With CONTROL=1, the user does not start reports.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42320 nodes=2
rules "$(application web 1 "$(required web 1 '*')")
	$(application reports 0 "$(optional load 1 '*' "$WAIT_EXIT")$(optional serve 2 '*')")"
configure < <(group web web && group reports step:load serve)
hold load
cluster
await_running web:web
if [ -z "$CONTROL" ]; then
	submit start 1 start_application CONFIG reports
	soon sees 1 RUNNING reports:load || untried "the step does not start: $(reply start)"
fi

forget_events
submit restart 1 restart_application CONFIG web
soon happened 'start web' || wrong "web does not start again while the step of reports runs: $(events)"
soon has_succeeded restart || wrong "web runs again, but the restart does not succeed: $(reply restart)"
right "web runs again after its restart"
