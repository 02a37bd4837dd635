#!/bin/bash
# A container has its state folder on a tmpfs. The daemon should warn only when it stores something that must last.
. "$(dirname "$0")/../lib.bash"
[ "$(stat -fc %T /dev/shm)" = tmpfs ] || skip "/dev/shm is no tmpfs"
rmdir "$d"
d=$(mktemp -d -p /dev/shm)
export CASE_FOLDER=$d
warns_with() {
	printf '%s\n' '[program:web]' 'command=sleep 1000' startsecs=0 | conf "$1"
	up
	reach web RUNNING
	ctl stop web
	kill "$pid"
	wait "$pid"
	grep -q 'state directory is in memory' "$d/d.log"
}
warns_with '' && wrong "a daemon with a plain program warns of its state folder"
warns_with restore_state=true || wrong "a stop is stored in memory without a warning"
right "only the daemon that stores a stop warns"
