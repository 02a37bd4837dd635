#!/bin/bash
# A user starts an application that has no start_sequence: the step "restore" fills a database, and "db" follows on the
# same host. That host reboots. The cluster must not repeat the restore, which would overwrite the newer rows.
# With CONTROL=1, the other host reboots.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42360 nodes=2
rules "$(application shop 0 "$(required restore 1 n2 "$WAIT_EXIT")$(required db 2 n2)")"
configure < <(group shop step:restore db)
cluster
said=$(at 1 start_application CONFIG shop) || untried "shop does not start: $said"
await_running shop:db

rebooted=2 other=1
[ -z "$CONTROL" ] || rebooted=1 other=2
shut_down $rebooted
await_loss $other $rebooted
forget_events
start $rebooted
soon settled || untried "n$rebooted does not return"
soon 6 happened 'start restore' && wrong "after the reboot, the cluster has run the restore again"
happened 'start db' && wrong "after the reboot, db has started although its step has lapsed"
right "the reboot has not repeated the restore"
