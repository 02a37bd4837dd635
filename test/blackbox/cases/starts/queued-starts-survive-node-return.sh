#!/bin/bash
# A user starts a later application, and then an earlier one. A node returns while the first start waits for its step.
# The process of that node waits for the earlier application, which waits in the queue. All programs must start.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44710 nodes=3
rules "$(application base 1 "$(optional db 1 n1)")
	$(application shop 2 "$(optional cache 1 n3)$(optional migrate 2 n1 "$WAIT_EXIT")$(optional web 3 n1)")"
configure < <(group base db && group shop cache step:migrate web)
cluster
await_running base:db shop:cache shop:web
at 1 stop_application shop >/dev/null
at 1 stop_application base >/dev/null
shut_down 3
await_loss 1 3
soon eval 'at 1 sstate | grep -q OPERATION' || untried "n1 does not return to OPERATION"

forget_events
hold migrate
submit shop 1 start_application CONFIG shop
soon happened 'start migrate' || untried "the step does not start: $(reply shop)"
submit base 1 start_application CONFIG base
waits_for() { at 1 why "$1" | grep -q "the application $2 starts first"; }
soon waits_for base:db shop || untried "base does not wait in the queue: $(reply base)"
start 3
# The waits may form their cycle at once, and then cache starts before the step has ended.
has_ticket() { waits_for shop:cache base || happened 'start cache'; }
soon has_ticket || untried "the cluster does not try to start cache: $(at 1 why shop:cache)"
release migrate
for name in db cache web; do
	soon happened "start $name" || wrong "$name does not start: $(events); $(at 1 why shop:web)"
done
for name in shop base; do soon has_ended "$name" || wrong "the start of $name does not end"; done
right "both applications run"
