#!/bin/bash
# db has startsecs=0, so it is RUNNING again at once after a crash. Each time, web on another node must restart with it.
. "$(dirname "$0")/../lib.bash"
port=41360 nodes=2
for i in 1 2; do
	node "$i" <<-X
		[program:db]
		command=sh -c 'echo \$\$ >$d/db.pid; exec sleep 1000'
		replicas=1
		nodes=n1
		startsecs=0
		[program:web]
		command=sh -c 'sleep 0.3; echo ready; echo >>$d/starts; exec sleep 1000'
		ready_check=log:ready
		replicas=1
		nodes=n2
		restart_with=db
	X
done
has_started() { [ "$(wc -l <"$d/starts")" -gt "$1" ]; }
cluster
soon has_started 0 || untried "web does not run"
for round in 1 2 3 4; do
	before=$(wc -l <"$d/starts")
	kill -9 "$(cat "$d/db.pid")"
	soon has_started "$before" || wrong "web has not restarted with crash number $round of db"
done
right "web has restarted with each crash of db"
