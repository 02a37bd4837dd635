#!/bin/bash
# base has a mount with the step_scope HOST, and starts before shop. Both are stopped. A user starts shop and then base,
# and n2 restarts. Now shop needs a mount that waits behind shop in the queue. Both commands must end.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44720 nodes=2
rules "$(application base 1 "$(required mount 1 n2,n1 "$(step_scope HOST)")$(required db 2 n2)")
	$(application shop 2 "$(required migrate 1 n1 "$WAIT_EXIT")$(required web 2 n2)")"
configure < <(group base step:mount db && group shop step:migrate web)
cluster
await_running base:db shop:web
at 1 stop_application shop >/dev/null
at 1 stop_application base >/dev/null

forget_events
hold migrate
submit shop 1 start_application CONFIG shop
soon happened 'start migrate' || untried "the migration does not start: $(reply shop)"
submit base 1 start_application CONFIG base
soon eval 'at 1 why base:mount | grep -q "the application shop starts first"' ||
	untried "base does not wait in the queue: $(at 1 why base:mount)"
shut_down 2
await_loss 1 2
start 2
soon settled || untried "n2 does not return"
release migrate
for name in shop base; do soon has_succeeded "$name" || wrong "the start of $name has not succeeded: $(events)"; done
[[ $(events 'done mount|start web') == "done mount"*"start web n2" ]] || wrong "web has not followed the mount: $(events)"
right "both applications run"
