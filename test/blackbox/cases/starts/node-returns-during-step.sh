#!/bin/bash
# A node returns while a user's start_application waits for a step. The cluster must admit the node and accept other
# commands before the step ends, and the waiting command must still succeed. With CONTROL=1, the node returns first.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42430 nodes=2
rules "$(application shop 0 "$(required migrate 1 n1 "$WAIT_EXIT")$(required web 2 n1)")
	$(application tools 0 "$(optional report 1 n2)")"
configure < <(group shop step:migrate web && group tools report)
hold migrate
cluster
shut_down 2
await_loss 1 2
if [ -n "$CONTROL" ]; then
	start 2
	soon settled || untried "n2 does not return"
fi
submit start 1 start_application CONFIG shop
soon sees 1 RUNNING shop:migrate || untried "the step does not start: $(reply start)"

[ -n "$CONTROL" ] || start 2
soon settled || wrong "while the step runs, n2 stays $(at 1 instance_status | awk '$1 == "n2" {print $5}')"
submit other 2 start_process CONFIG tools:report
soon has_succeeded other || wrong "n2 does not carry out start_process while the step runs: $(reply other)"
soon sees 1 RUNNING tools:report || wrong "n1 does not see the process on n2"
submit other 1 stop_process tools:report
soon has_succeeded other || wrong "n1 does not carry out stop_process while the step runs: $(reply other)"
has_ended start && wrong "the admission has ended the waiting command: $(reply start)"

release migrate
soon has_succeeded start || wrong "start_application does not succeed after its step: $(reply start)"
soon happened 'start web' || wrong "web does not start: $(events)"
[ "$(events '\w+ (migrate|web)')" = "start migrate n1,done migrate n1,start web n1" ] ||
	wrong "the admission has disturbed the sequence: $(events)"
right "n2 is admitted during the step, and all commands succeed"
