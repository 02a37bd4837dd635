#!/bin/bash
# A program with kill_tree and stopasgroup ends some hundred times, as a job of each minute does in a day. An upgrade in
# place should not take longer after that: the daemon does not answer and does not restart programs meanwhile.
# heavy
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:flap]
command=/bin/sh -c 'exit 1'
process_name=%(program_name)s_%(process_num)02d
numprocs=20
startsecs=0
autorestart=true
stopasgroup=true
kill_tree=true
[program:web]
command=sleep 1000
startsecs=0
X
upgrade() {
	local t
	t=$(date +%s%N)
	ctl upgrade >/dev/null
	echo $((($(date +%s%N) - t) / 1000000))
}
# A burst of load on the machine slows down one upgrade, but a cost per program exit would slow down every upgrade.
# Each attempt measures its baseline with a new daemon, because the load may have risen since the previous attempt.
for _ in 1 2 3; do
	rm -f "$d"/d.log*
	up
	reach web RUNNING
	first=$(upgrade)
	sleep 14
	ends=$(cat "$d"/d.log* | grep -c 'exited: flap')
	last=$(upgrade)
	[ "$last" -lt $((4 * first + 1500)) ] && right "an upgrade takes $first ms at first, and $last ms after $ends ends"
	kill "$pid"
	wait "$pid"
done
timed_out "an upgrade takes $first ms at first, and $last ms after $ends ends of programs"
