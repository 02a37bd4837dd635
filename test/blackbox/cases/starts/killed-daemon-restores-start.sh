#!/bin/bash
# With restore_state, a user has started a program that has rules but no start_sequence. The daemon is killed, and
# the next one stops the leftover. The user's start must survive. With CONTROL=1, the program dies with the daemon.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44520 nodes=1
rules "$(application shop 0 "$(optional web 0 '*')")"
configure < <(group shop web)
sed -i '/^\[supervisord\]/a restore_state=true' "$d/1/s.conf"
cluster
at 1 start shop:web >/dev/null || untried "web does not start"
await_running shop:web

hold web
if [ -n "$CONTROL" ]; then crash 1; else { kill -9 "$node1" && wait "$node1"; } 2>/dev/null; fi
forget_events
start 1
if [ -z "$CONTROL" ]; then
	soon happened 'stopping web' || untried "the next daemon does not stop the leftover: $(events)"
	soon 3 happened 'start web' && wrong "web starts beside its leftover: $(events)"
fi
release web
soon happened 'start web' || wrong "web stays down: $(at 1 why shop:web | head -n 1)"
right "a new copy of web runs: $(events)"
