#!/bin/bash
# Three groups each have a program that has failed on n1. "stop GROUP:*" must keep it down although an election follows,
# whichever node gets the command. If the group is removed and added next, that is an update, and the program starts.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44170 nodes=3
rules "$(application shop 1 "$(optional db 1 n1)$(optional web 1 n2)")
	$(application mail 1 "$(optional spool 1 n1)$(optional mailer 1 n2)")
	$(application logs 1 "$(optional rotator 1 n1)$(optional shipper 1 n1)")
	$(application own 1 "$(optional agent 1 n1)")"
configure < <(group shop db web && group mail spool mailer && group logs rotator shipper && group own agent)
cluster
await_running shop:db shop:web mail:spool mail:mailer logs:rotator logs:shipper own:agent

failed=(shop:db mail:spool logs:rotator own:agent)
ends_with 0 '' at 1 signal HUP "${failed[@]}"
for n in 1 2; do soon sees "$n" EXITED "${failed[@]}" || untried "n$n does not see the failures"; done
forget_events

ends_with 0 '^shop:web: stopped$' at 2 stop 'shop:*'
ends_with 0 'mail:mailer: stopped' at 1 stop 'mail:*'
ends_with 0 '^logs:shipper: stopped$' at 1 stop 'logs:*'
ends_with 0 '' at 1 remove logs
ends_with 0 '' at 1 add logs
soon happened 'start rotator' || wrong "the update does not start the program that had failed: $(events)"

shut_down 3
await_loss 1 3
start 3
soon happened 'start agent' || untried "the election does not retry a failed program: $(events)"
# The stop of a whole group becomes final when no removal has followed it for 30 s. The retry waits for that.
is_final() { ! at 2 why shop:db | grep -q 'waits for the end of an update'; }
soon 90 is_final || wrong "the stop does not become final: $(at 2 why shop:db)"
soon settled || untried "n3 does not return"
soon 3 happened 'start (db|spool)' && wrong "stopped programs have started: $(events)"
right "the stop of a group holds for a program that had failed, unless it begins an update"
