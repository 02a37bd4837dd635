#!/bin/bash
# Two hosts each run a worker. A set adds a mount with the step_scope HOST, and changes the workers. The mount must run on
# each host before its worker restarts. If the mount fails on the second host, apply must fail and leave that worker alone.
# needs: root ip unshare
# weight: 2
[ -n "$OWN_NET" ] || OWN_NET=1 exec unshare --net "$0"
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44780 nodes=2
mkdir "$d/set"
# section NAME EVENT REST prints a program that records an event with its node, and then runs the shell code REST.
section() {
	printf '[program:%s]\nautostart=false\nautorestart=false\nstartsecs=0\n' "$1"
	echo "command=sh -c 'echo $2 %(ENV_CASE_NODE)s >>$d/events; $3'"
}
version() { # version NUMBER [STEP]
	{
		printf '[group:shop]\nprograms=w1,w2%s\n' "${2:+,$2}"
		section w1 "worker$1" 'exec sleep 1000'
		section w2 "worker$1" 'exec sleep 1000'
		[ -z "$2" ] || section "$2" "$2" "sleep 0.3; test ! -e $d/%(ENV_CASE_NODE)s.fails"
	} >"$d/set/shop.conf"
	echo "<root>$(application shop 1 "${2:+$(required "$2" 1 n1,n2 "$(step_scope HOST)")}
		$(optional w1 2 n1)$(optional w2 2 n2)")</root>" >"$d/set/rules.xml"
}
apply() { at 1 apply --yes --soak 0 --first n1 "$d/set"; }
{ ip link set lo up && ip link add v0 type veth peer name v1 && ip address add 10.88.0.1/24 dev v0 &&
	ip link set v0 up && ip link set v1 up; } || skip "the kernel has no veth devices"
for n in 1 2; do
	node $n </dev/null
	sed -i '/^\[supervisord\]/a fleet=true' "$d/$n/s.conf"
	# A node identifies its host by the hardware address at its start.
	ip link set v0 address "02:00:00:00:00:0$n"
	CASE_NODE=n$n start $n
	soon at $n sstate || untried "n$n does not start"
done
soon settled || untried "the cluster is not complete"
version 1
apply >"$d/reply" || untried "the first set fails: $(cat "$d/reply")"

touch "$d/n2.fails"
version 2 mount
ends_with 1 'shop:mount does not run' apply
happened 'worker2 n2' && wrong "the worker has restarted although its mount has failed: $(events)"

rm "$d/n2.fails"
forget_events
version 3 attach
ends_with 0 'is in use' apply
for n in 1 2; do
	soon happened "worker3 n$n" || wrong "the worker of n$n has not restarted: $(events)"
	[ "$(events "(attach|worker3) n$n")" = "attach n$n,worker3 n$n" ] || wrong "n$n has not run the step first: $(events)"
done
right "the new step has run on each host before its worker"
