#!/bin/bash
# Two applications without a start_sequence each have a required step and a program on n2, which reboots. The refusals of
# start_process and restart, doctor and why must all name both ways out, and the advised commands must work as typed.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43620 nodes=2
rules "$(application shop 0 "$(required restore 1 n2 "$WAIT_EXIT")$(required db 2 n2)")
	$(application wiki 0 "$(required unpack 1 n2 "$WAIT_EXIT")$(required pages 2 n2)")"
configure < <(group shop step:restore db && group wiki step:unpack pages)
cluster
for name in shop wiki; do said=$(at 1 start_application CONFIG $name) || untried "$name does not start: $said"; done
await_running shop:db wiki:pages
shut_down 2
await_loss 1 2
start 2
soon settled || untried "n2 does not return"
forget_events

remedy='supervisorctl start --nodes n2 shop:restore and then.*supervisorctl start --nodes n2 shop:db starts it'
advises() {
	said=$(at "$@")
	[[ $said =~ $remedy ]]
}
check_advice() {
	local n command
	for n in 1 2; do
		for command in doctor 'why shop:db'; do
			# shellcheck disable=SC2086 # The command has several words.
			soon advises $n $command || wrong "$command on n$n lacks the remedy: $(paste -sd' ' <<<"$said")"
			[[ $said != *'start_process CONFIG shop:db'* ]] || wrong "$command advises a start that would be refused"
		done
	done
}
check_advice
for command in 'start_process CONFIG' restart; do
	# shellcheck disable=SC2086 # The command has several words.
	said=$(at 1 $command shop:db) && wrong "$command succeeds: $said"
	[[ $said =~ $remedy ]] || wrong "$command does not name the ways out: $said"
	[ "$(grep -o 'required step' <<<"$said" | wc -l)" = 1 ] || wrong "$command repeats its reason: $said"
done
check_advice
happened start && wrong "the cluster has started: $(events)"

ends_with 0 started at 1 start --nodes n2 shop:restore
soon sees 1 EXITED shop:restore || timed_out "the step does not end: $(events)"
# This command may fail, because the cluster may already have started db.
said=$(at 1 start_process CONFIG shop:db)
soon sees 1 RUNNING shop:db || wrong "db does not start although its step has run: $said"
ends_with 0 started at 1 start --nodes n2 wiki:pages
happened 'start unpack' && wrong "the forced start has run the step"
right "all commands name both ways out, and both work"
