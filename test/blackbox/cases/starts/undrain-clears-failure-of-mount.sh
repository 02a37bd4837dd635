#!/bin/bash
# A restart of an application fails, because the only host of its mount is drained. After undrain, the database starts
# on the earlier mount. The mount must then not count as FATAL any more.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44840 nodes=2
rules "$(application shop 1 "$(required mount 1 n2 "$WAIT_EXIT")$(required db 2 n2)")"
configure < <(group shop step:mount db)
cluster
await_running shop:db
ends_with 1 'stays' at 1 drain n2
soon settled || untried "the cluster does not come to rest"
ends_with 1 'No resource available' at 1 restart_application CONFIG shop
soon sees 1 FATAL shop:mount || wrong "the mount is not FATAL: $(at 1 sstatus)"

ends_with 0 serving at 1 undrain n2
await_running shop:db
is_silent() { ! at "$1" doctor | grep -q shop; }
for n in 1 2; do
	soon sees $n EXITED shop:mount || wrong "the mount is still FATAL: $(at $n sstatus)"
	soon is_silent $n || wrong "doctor still reports the application: $(at $n doctor)"
done
right "the failure of the mount has ended with the start of the database"
