#!/bin/bash
# A user stops a program, and later removes it from the file while the daemon is down. Months later the file gets a new
# program of this name. It should start (autostart=true, restore_state=true).
. "$(dirname "$0")/../lib.bash"
again() {
	kill "$pid"
	wait "$pid"
	daemons=()
	up
}
web=$'[program:web]\ncommand=sleep 1000\nstartsecs=0'
conf restore_state=true <<<"$web"
up
reach web RUNNING
ctl stop web >/dev/null
sleep 0.5
conf restore_state=true <<<$'[program:other]\ncommand=sleep 1000\nstartsecs=0'
again
reach other RUNNING
conf restore_state=true <<<"$web"
again
soon is web RUNNING && right "the new program starts"
wrong "the new program is $(state web)"
