#!/bin/bash
# Two applications each have a step before a program with the partition_policy QUORUM. One is SINGLE_INSTANCE, so its
# step is tied to a host. n3 loses both other nodes, which it cannot distinguish from a split. n3 cannot start the
# programs, so it must not run their steps until it has a majority again. With CONTROL=1, n2 stays up, and the case
# checks only the step that is tied to a host.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42440 nodes=3
quorum="$FAILOVER<partition_policy>QUORUM</partition_policy>"
rules "$(application store 1 "$(required mount 1 n1,n3 "$WAIT_EXIT")$(required db 2 n1,n3 "$quorum")" \
	"<distribution>SINGLE_INSTANCE</distribution><identifiers>n1,n3</identifiers>")
	$(application shop 1 "$(required migrate 1 n1,n3 "$WAIT_EXIT")$(required web 2 n1,n3 "$quorum")")"
configure ownership_lease=5 < <(group store step:mount db && group shop step:migrate web)
cluster
await_running store:db shop:web
happened 'start \w+ n3' && untried "the applications do not start on n1: $(events)"

if [ -n "$CONTROL" ]; then
	crash 1
else
	# n2 goes first. If n3 noticed the loss of n1 first, it would rightly count on a majority with n2.
	crash 2
	await_loss 3 2
	crash 1
	await_loss 3 1
	soon 6 happened 'start \w+ n3' && wrong "without a majority, n3 has run: $(events 'start \w+ n3')"
	start 2
fi

# check_order STEP PROGRAM checks that n3 runs the step once, and then starts the program.
check_order() {
	soon happened "start $2 n3" || wrong "the majority does not start $2: $(events)"
	[ "$(events "(done $1|start $2) n3")" = "done $1 n3,start $2 n3" ] ||
		wrong "with a majority, n3 does not run $1 once before $2: $(events '\w+ \w+ n3')"
}
check_order mount db
[ -n "$CONTROL" ] || check_order migrate web
right "n3 runs the steps only when it has a majority"
