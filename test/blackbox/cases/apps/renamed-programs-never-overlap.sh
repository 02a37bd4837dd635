#!/bin/bash
# An exclusive program and a job never run beside their renamed selves, also on another node and in a rollback.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
# renamed CODE NODE [ARGUMENTS]: the clock runs on this node, and the worker gets the arguments.
renamed() {
	app "$1" <<-X
		[app:shop]
		[program:clock$1]
		command=./bin/web linger=1
		ready_check=log:ready
		exclusive=true
		nodes=$2
		[program:bill$1]
		command=sh -c 'echo $1 >>$d/flags/runs'
		schedule=* * * * * *
		[program:worker]
		command=./bin/web $3
		ready_check=log:ready
		startretries=0
		depends_on=clock$1
		nodes=n2
	X
}
renamed v1 n2
renamed v2 n1 fail_on=all
renamed v3 n2
bare
must 0 ship 1 v1
await "the job does not run" grep -qs v1 "$d/flags/runs"
mark
must 1 ship 1 v2
now "the clock has not returned" runs clockv1 1
must 0 ship 1 v3
order=$(events 'begin|gone' 'clockv.' | cut -d' ' -f2,5 | paste -sd,)
now "the clocks overlap: $order" test "$order" = 'gone v1,begin v2,gone v2,begin v1,gone v1,begin v3'
await "the renamed job does not run" grep -q v3 "$d/flags/runs"
order=$(uniq "$d/flags/runs" | xargs)
now "the jobs overlap: $order" test "$order" = 'v1 v3'
right "each program has stopped before its successor began"
