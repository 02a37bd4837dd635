#!/bin/bash
# The hosts have different time zones, and a job with replicas=1 has no schedule_timezone. The job keeps the hours of
# its first node after a failover.
. "$(dirname "$0")/../lib.bash"
port=41350 nodes=3
hour=$(date -u +%-H)
for i in 1 2 3; do
	node "$i" ownership_lease=3 <<-X
		[program:report]
		command=sh -c 'echo $i >>$d/runs'
		schedule=* * $hour,$(((hour + 1) % 24)) * * *
		replicas=1
	X
done
TZ=UTC start 1
TZ=Asia/Tokyo start 2
TZ=Asia/Tokyo start 3
soon settled || untried "the cluster is not complete"
soon grep -qsx 1 "$d/runs" || untried "the job does not run on the first node"
# shellcheck disable=SC2154 # start sets the variable.
kill "$node1"
soon grep -qvx 1 "$d/runs" || wrong "after the failover, the job is nine hours off its former times"
right "the job has kept its hours"
