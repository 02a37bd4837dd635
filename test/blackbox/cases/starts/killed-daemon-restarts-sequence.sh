#!/bin/bash
# The daemon is killed while a program of a start sequence runs on. The next daemon stops that leftover, and must then start
# a new copy. With CONTROL=1, the program dies with the daemon, as under the packaged systemd unit.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44500 nodes=1
rules "$(application shop 1 "$(optional web 1 '*')")"
configure < <(group shop web)
cluster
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
