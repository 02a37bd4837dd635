#!/bin/bash
# A user stops a writer in order to restore its database. The daemon is killed twice, as by the kernel's OOM killer, and
# its service manager starts it again. The writer stays stopped, although another program depends on it. A shutdown
# forgets the stop, and so does a crash with leftovers=ignore.
. "$(dirname "$0")/../lib.bash"
programs="[program:writer]
command=sh -c 'echo start >>$d/starts; exec sleep 1000'
[program:reader]
command=sleep 1000
depends_on=writer
[program:other]
command=sleep 1000"
crash() {
	local children
	mapfile -t children < <(pgrep -P "$pid")
	kill -9 "$pid" "${children[@]}"
	wait "$pid"
} 2>/dev/null
conf <<<"$programs"
up
reach reader RUNNING
ends_with 0 stopped ctl stop writer
for _ in 1 2; do
	crash
	up
	reach other RUNNING
	[ "$(wc -l <"$d/starts")" = 1 ] || wrong "the writer is $(state writer) after a crash of the daemon"
done

kill "$pid"
wait "$pid"
conf <<<"$programs"
up
soon is writer RUNNING || wrong "a shutdown has not ended the stop"
ends_with 0 stopped ctl stop writer
crash
conf leftovers=ignore <<<"$programs"
up
soon is writer RUNNING || wrong "the stop holds despite leftovers=ignore"
right "only a crash keeps the stop"
