#!/bin/bash
# A host falls silent. Some of its programs fail over, and others do not. Each kind of stop must end the old copy when the
# host is back, except a stop that was meant only for the duplicate.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43170 nodes=3
moving() { optional "$1" 1 n3,n2 "$FAILOVER"; }
rules "$(application mail 1 "$(moving mailer)$(optional spool 1 n3)$(optional filter 1 n3)$(moving twin)")
	$(application shop 1 "$(moving web)$(optional db 1 n3)")
	$(application logs 1 "$(moving rotator)")
	$(application feed 1 "$(moving reader)")"
configure < <(group mail mailer spool filter twin && group shop web db && group logs rotator && group feed reader)
cluster
await_running mail:mailer mail:spool mail:filter mail:twin shop:web shop:db logs:rotator feed:reader

silent=node3
kill -STOP "${!silent}"
await_loss 1 3
await_loss 2 3
soon sees 1 RUNNING mail:mailer mail:twin shop:web logs:rotator feed:reader || untried "there is no failover: $(events)"

ends_with 0 '^mail:mailer: stopped$' at 1 stop mail:mailer
ends_with 0 '' at 1 stop mail:spool
at 1 stop_process mail:filter >/dev/null
ends_with 0 '' at 2 stop 'shop:*'
ends_with 0 '' at 1 stop logs
ends_with 0 '' at 1 stop --nodes n2 mail:twin
ends_with 0 '' at 1 stop feed:reader
ends_with 0 '' at 1 start feed:reader
forget_events

kill -CONT "${!silent}"
soon settled || untried "n3 does not return"
for name in mailer spool filter web db rotator reader; do
	soon happened "stopped $name n3" || wrong "the old copy of $name runs on: $(events)"
done
soon 7 happened 'start|stopping twin|stopping reader n2' && wrong "the cluster does more than that: $(events)"
sees 1 RUNNING mail:twin feed:reader || wrong "the original or the later copy is down: $(at 1 sstatus)"
right "each stop has ended the runs that it was meant for"
