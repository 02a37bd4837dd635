#!/bin/bash
# The disk of the state folder is full while a user stops web (restore_state=true). Later there is room again, and the
# daemon ends in order. web should stay stopped at the next start. docs/cluster/failures.md promises it.
# needs: root
. "$(dirname "$0")/../lib.bash"
[ "$CASE_MOUNTED" ] || {
	CASE_MOUNTED=1 unshare -m "$0"
	exit
}
mkdir "$d/state"
mount -t tmpfs -o size=300k,mode=700 none "$d/state" || skip "needs root"
conf $'restore_state=true\nhistory=false\nstate_dir='"$d/state" <<<$'[program:web]\ncommand=sleep 1000\nstartsecs=0\n[program:db]\ncommand=sleep 1000\nstartsecs=0'
up
reach web RUNNING
ctl stop db >/dev/null
dd if=/dev/zero of="$d/state/fill" bs=4k count=200 2>/dev/null
ctl stop web >/dev/null
rm "$d/state/fill"
ctl stop web >/dev/null
sleep 1
kill "$pid"
wait "$pid"
daemons=()
up
sleep 1
is web STOPPED && right "web stays stopped"
wrong "web is $(state web) after the next start"
