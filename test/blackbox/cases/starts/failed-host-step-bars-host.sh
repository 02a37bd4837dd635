#!/bin/bash
# The application base mounts a disk on n2 for the later application store, with the step_scope HOST. After a reboot the
# required mount fails, so db must not start there. It starts when a user has repaired the mount and starts store.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44740 nodes=2
rules "$(application base 1 "$(required mount 1 n2 "$(step_scope HOST)")")$(application store 2 "$(required db 1 n2)")"
configure < <(group base step:mount && group store db)
cluster
await_running store:db
shut_down 2
await_loss 1 2

forget_events
touch "$d/mount.fails"
start 2
soon happened 'failed mount n2' || untried "the mount does not run again: $(events)"
soon settled || untried "the cluster does not come to rest"
soon 3 happened 'start db' && wrong "db has started although its mount has failed: $(events)"

rm "$d/mount.fails"
forget_events
at 1 start store >"$d/reply" || wrong "after the repair, the start fails: $(cat "$d/reply")"
soon happened 'start db' || wrong "after the repair, db does not start: $(events)"
[ "$(events 'done|start db')" = "done mount n2,start db n2" ] || wrong "db has not followed the mount: $(events)"
right "db has started only after its mount"
