#!/bin/bash
# The database was stopped when its host rebooted, so its mount has lapsed. A plain "start" on that host must run the mount
# first. If the mount fails, the command must fail and name it. "start GROUP:*" on another node must not repeat the mount.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43680 nodes=2
rules "$(application store 1 "$(required mount 1 n2 "$WAIT_EXIT")$(required db 2 n2)")"
configure < <(group store step:mount db)
reboot() {
	ends_with 0 stopped at 1 stop store:db
	shut_down 2
	await_loss 1 2
	forget_events
	start 2
	soon settled || untried "n2 does not return"
}
cluster
await_running store:db
soon sees 1 EXITED store:mount || untried "the mount does not end"
ends_with 0 'store:mount: skipped' at 1 start 'store:*'

reboot
ends_with 0 '^store:db: started$' at 2 start store:db
soon happened 'start db'
[ "$(events)" = 'start mount n2,done mount n2,start db n2' ] || wrong "db has not waited for its mount: $(events)"

reboot
touch "$d/mount.fails"
ends_with 7 'store:db: ERROR.*store:mount' at 2 start store:db
happened 'start db' && wrong "db has started although its mount has failed: $(events)"
right "the start has obeyed the mount"
