#!/bin/bash
# The application "base" mounts a disk on n2 and runs a logger. The later application "shop" has its database on n2. A
# user stops and starts the logger, and then n2 reboots. The database must not start before the mount has run again.
# With CONTROL=1, the user leaves the logger alone.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42350 nodes=2
rules "$(application base 1 "$(required mount 1 n2 "$WAIT_EXIT")$(required logger 2 n1)")
	$(application shop 2 "$(required db 1 n2)")"
configure < <(group base step:mount logger && group shop db)
cluster
await_running base:logger shop:db
if [ -z "$CONTROL" ]; then
	said=$(at 1 stop_process base:logger) || untried "the logger does not stop: $said"
	said=$(at 1 start_process CONFIG base:logger) || untried "the logger does not start: $said"
fi

shut_down 2
await_loss 1 2
forget_events
start 2
soon happened 'start db' || wrong "db does not start after the reboot: $(events)"
[ "$(events 'done mount|start db')" = "done mount n2,start db n2" ] ||
	wrong "after the reboot, db has started without the mount: $(events)"
right "after the reboot, mount has run before db"
