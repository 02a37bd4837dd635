#!/bin/bash
# Users have stopped programs of every kind on all nodes, and a set gives each of them another kind. None may run: not
# after a failed roll-out, not after a good one, not on a node that catches up, and not after apply --back. The plan must
# say so, and start must still start each of them.
# weight: 9
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=46320 nodes=3
for n in 1 2 3; do fleet_node $n </dev/null; done
kinds=(plain job rules quorum replica all cron)
programs=()
for from in "${kinds[@]}"; do
	for to in "${kinds[@]}"; do [ "$from" = "$to" ] || programs+=("${from}_$to"); done
done
# write_set FIELD: gives each program the kind that the first or the second part of its name says.
write_set() {
	local name kind command rules=
	mkdir -p "$d/set"
	for name in "${programs[@]}"; do
		kind=$(cut -d_ -f"$1" <<<"$name")
		command='exec sleep 1000'
		echo "[program:$name]"
		case $kind in job | quorum | cron) command=true && echo 'schedule=*/3 * * * * *' ;; esac
		echo "command=sh -c 'echo $name >>$d/runs; $command'"
		echo startsecs=0
		case $kind in
		job) echo 'nodes=*' ;;
		rules) echo autostart=false && rules+=$(rule "$name" '<start_sequence>1</start_sequence>') ;;
		quorum) rules+=$(rule "$name" '<partition_policy>QUORUM</partition_policy>') ;;
		replica | cron) echo replicas=1 ;;
		all) echo replicas=all ;;
		esac
	done >"$d/set/a.conf"
	echo "<root>$rules</root>" >"$d/set/rules.xml"
}
rule() {
	echo "<application name='$1'><start_sequence>1</start_sequence>"
	echo "<programs><program name='$1'>$2</program></programs></application>"
}
have_run() { sort -u "$d/runs" | xargs; }
all_have_run() { [ "$(sort -u "$d/runs" | wc -l)" = ${#programs[@]} ]; }
expect_no_run() { soon 4 test -s "$d/runs" && wrong "$1, these have run: $(have_run)"; }
expect_named() {
	local name
	for name in "${programs[@]}"; do
		grep -q "^$name was stopped, and stays stopped" <<<"$said" || wrong "the plan does not name $name"
	done
}

write_set 1
cluster
ends_with 0 'set 1 is in use' at 1 apply --yes --soak 0 "$d/set"
soon all_have_run || untried "only these have run: $(have_run)"
at 1 stop --nodes all "${programs[@]/%/:*}" >"$d/stopped"
is_quiet() { : >"$d/runs" && ! soon 4 test -s "$d/runs"; }
soon is_quiet || untried "these still run: $(have_run)"

write_set 2
printf '[program:zz]\ncommand=false\nstartretries=0\nnodes=n3\n' >"$d/set/broken.conf"
ends_with 1 'zz' at 2 apply --yes --soak 0 "$d/set"
expect_named
expect_no_run "in a failed roll-out"

rm "$d/set/broken.conf"
at 3 shutdown >/dev/null
wait "$node3"
soon eval 'at 1 nodes | grep -q "^n3 *STOPPED" && at 1 sstate | grep -q OPERATION' || untried "n1 misses the shutdown"
ends_with 0 'is in use' at 2 apply --yes --soak 0 --without-missing "$d/set"
expect_named
expect_no_run "in a roll-out"
start 3
soon settled || untried "n3 does not return"
expect_no_run "on the node that catches up"

ends_with 0 'is in use' at 1 apply --back --yes --soak 0
expect_named
expect_no_run "in apply --back"

at 2 start "${programs[@]/%/:*}" >"$d/started"
soon all_have_run || wrong "after start, these have not run: $(printf '%s\n' "${programs[@]}" | grep -vxFf "$d/runs" | xargs)"
right "all ${#programs[@]} programs stay stopped until they are started"
