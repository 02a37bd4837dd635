#!/bin/bash
# The disk of the state folder is full, and a script pauses a job. The host is reset. If the command has ended with 0,
# the job must still be paused; a warning is not enough. With CONTROL=1, the disk has room.
# needs: root unshare
[ -n "$CASE_MOUNTS" ] || CASE_MOUNTS=1 exec unshare --mount "$0"
. "$(dirname "$0")/../lib.bash"
mkdir "$d/disk"
mount -t tmpfs -o size=8m,mode=755 case "$d/disk" || skip "needs to mount a tmpfs"
trap 'umount -l "$d/disk"; finish' EXIT
conf "state_dir=$d/disk/state" <<X
[program:purge]
command=sh -c "echo run >>$d/runs"
schedule=*/2 * * * * *
X
up
soon test -s "$d/runs" || untried "the job does not run"
[ -n "$CONTROL" ] || cat /dev/zero >"$d/disk/filler" 2>/dev/null
said=$(ctl stop purge)
status=$?
sleep 1
: >"$d/runs"
sleep 3
[ ! -s "$d/runs" ] || wrong "the job runs although it was stopped: $said"
{
	kill -9 $pid
	wait $pid
} 2>/dev/null
rm -f "$d/disk/filler"
up
soon 6 test -s "$d/runs" || right "the job stays paused"
[ $status = 0 ] || right "the command has failed with $status"
wrong "stop ended with 0, and after a reset the job runs again; it had said: $(xargs <<<"$said")"
