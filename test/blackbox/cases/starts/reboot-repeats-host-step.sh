#!/bin/bash
# A user has started an application without a start_sequence on n2, and n2 reboots. The mount has the step_scope HOST, so
# it must run again, and db must come back after it.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44760 nodes=2
rules "$(application store 0 "$(required mount 1 n2 "$(step_scope HOST)")$(required db 2 n2)")"
configure < <(group store step:mount db)
cluster
at 1 start_application CONFIG store >/dev/null
await_running store:db
shut_down 2
await_loss 1 2

forget_events
start 2
soon happened 'start db' || wrong "after the reboot, db waits for a user: $(at 1 why store:db)"
[ "$(events 'start|done')" = "start mount n2,done mount n2,start db n2" ] || wrong "db has not followed the mount: $(events)"
right "mount and db have run again"
