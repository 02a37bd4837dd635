#!/bin/bash
# A user runs "stop all" on every host, and shuts one down. Its programs must stay down until it is back, or until a start
# on another host lets them fail over. A stop by name must outlast all that.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43210 nodes=3
rules "$(application shop 1 "$(optional web 1 n2,n3,n1 "$FAILOVER")$(optional db 1 n2)$(optional tool 1 n1)")
	$(application mail 1 "$(optional mailer 1 n2,n1 "$FAILOVER")")"
configure < <(group shop web db tool && group mail mailer)
cluster
await_running shop:web shop:db shop:tool mail:mailer

for n in 1 2 3; do ends_with 0 '' at "$n" stop all; done
ends_with 0 '' at 1 stop mail:mailer
forget_events
shut_down 2
await_loss 1 2
soon 7 happened start && wrong "a program has started although every host is stopped: $(events)"

ends_with 0 '' at 1 start shop:tool
soon happened 'start web n1' || wrong "web does not fail over to the host that has been started: $(events)"
start 2
soon happened 'start db n2' || wrong "db does not return with its host: $(events)"
soon 5 happened 'start mailer' && wrong "the stop by name has ended: $(events)"
right "stop all has held as long as its node"
