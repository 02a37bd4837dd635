#!/bin/bash
# A host falls silent just before a stop, so the cluster declares it lost while the command waits for it. The program must
# neither fail over, nor run on when the host is back.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43190 nodes=3
rules "$(application mail 1 "$(optional mailer 1 n3,n2 "$FAILOVER")")
	$(application shop 1 "$(optional web 1 n3,n2 "$FAILOVER")")"
configure < <(group mail mailer && group shop web)
cluster
await_running mail:mailer shop:web
forget_events

silent=node3
kill -STOP "${!silent}"
at 2 stop shop:web >"$d/said" 2>&1 &
client=$!
at 1 stop mail >>"$d/said" 2>&1
wait "$client"
await_loss 1 3
kill -CONT "${!silent}"
soon happened 'stopped mailer n3' && soon happened 'stopped web n3' || wrong "a program runs on: $(
	events
	cat "$d/said"
)"
soon 7 happened 'start mailer' && wrong "the stopped program was started: $(events)"
sees 1 STOPPED mail:mailer shop:web || wrong "a program is not stopped: $(at 1 sstatus)"
right "the stops have reached the node that was lost meanwhile"
