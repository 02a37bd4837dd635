#!/bin/bash
# Programs are pinned to n1, which has been shut down. A user stops them in different ways, so that they stay down when
# n1 returns. They must no longer count as failed. "stop all" withdraws nothing, and a planned shutdown causes no warning.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44090 nodes=3
rules "$(application shop 1 "$(optional db 1 n1 "$FAILOVER")$(optional cache 1 n1)$(optional kept 1 n1)")
	$(application mail 1 "$(required spool 1 n1 "$FAILOVER")$(optional mailer 2 n1)")
	$(application logs 1 "$(optional rotator 1 n1)$(optional shipper 1 n1 "$FAILOVER")")
	$(application own 1 "$(optional agent 1 n1)")"
configure < <(group shop db cache kept && group mail spool mailer && group logs rotator shipper)
group own agent >>"$d/1/s.conf"
cluster
await_running shop:db shop:cache shop:kept mail:mailer logs:rotator logs:shipper own:agent

shut_down 1
await_loss 2 1
await_loss 3 1
soon sees 2 FATAL shop:db || untried "the failover of db does not fail"
ends_with 0 '^$' at 2 stop all
ends_with 0 '^shop:db: ERROR \(not running\)$' at 2 stop shop:db
ends_with 0 '^shop:cache: ERROR \(not running\)$' at 3 stop 'shop:ca*'
ends_with 0 '^own:agent: ERROR \(not running\)$' at 2 stop own:agent
ends_with 0 '^$' at 3 stop 'mail:*'
ends_with 0 '^$' at 2 stop logs

stopped='db|cache|spool|mailer|rotator|shipper|agent'
is_quiet() { ! at 2 doctor | grep -E "^error.*:($stopped)"; }
check_diagnosis() {
	soon is_quiet || wrong "$1, doctor says: $(at 2 doctor)"
	ends_with 0 '^shop:db is STOPPED.*a user has stopped it' at 2 why shop:db
	at 2 apps logs | grep FATAL && wrong "$1, apps shows a stopped program as FATAL"
}
check_diagnosis "while n1 is down"

forget_events
start 1
soon happened 'start kept' || wrong "stop all has withdrawn the start of a program on another node"
soon settled || untried "n1 does not return"
soon 3 happened "start ($stopped)" && wrong "stopped programs have started: $(events)"
check_diagnosis "after the return of n1"
right "the stops hold, and are no errors"
