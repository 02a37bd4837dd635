#!/bin/bash
# Two applications without a start_sequence each have a required step and a program on n2, which reboots. The cluster
# must refuse a user's start_process of such a program, and must not repeat the step. doctor must name the step and
# "start --nodes". The user then runs the step of one application, and forces the program of the other.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42370 nodes=2
rules "$(application shop 0 "$(required restore 1 n2 "$WAIT_EXIT")$(required db 2 n2)")
	$(application wiki 0 "$(required unpack 1 n2 "$WAIT_EXIT")$(required pages 2 n2)")"
configure < <(group shop step:restore db && group wiki step:unpack pages)
cluster
for name in shop wiki; do said=$(at 1 start_application CONFIG $name) || untried "$name does not start: $said"; done
await_running shop:db wiki:pages
shut_down 2
await_loss 1 2
forget_events
start 2
soon settled || untried "n2 does not return"

submit start 1 start_process CONFIG shop:db
soon has_ended start || wrong "start_process waits instead of refusing: $(events)"
happened start && wrong "after the reboot and start_process, the cluster has started: $(events start)"
has_succeeded start && wrong "start_process reports success: $(reply start)"
doctor_names() { [[ $(at 1 doctor) == *"$1"* ]]; }
for text in shop:restore 'start --nodes'; do
	soon doctor_names "$text" || wrong "doctor does not name '$text': $(at 1 doctor | paste -sd' ')"
done

said=$(at 1 start --nodes n2 wiki:pages) || wrong "start --nodes does not force the program: $said"
soon happened 'start pages n2' || wrong "start --nodes succeeds, but the program does not run: $(events)"

said=$(at 1 start_process CONFIG shop:restore) || wrong "the user cannot run the step: $said"
soon happened 'done restore' && soon sees 1 EXITED shop:restore || wrong "the step does not end: $(events)"
# This command may fail, because the cluster may already have started db.
said=$(at 1 start_process CONFIG shop:db)
soon happened 'start db n2' || wrong "db does not start although its step has run: $said"
[ "$(events start)" = "start pages n2,start restore n2,start db n2" ] || wrong "unexpected starts: $(events start)"
right "the cluster refuses the start, and both ways out work"
