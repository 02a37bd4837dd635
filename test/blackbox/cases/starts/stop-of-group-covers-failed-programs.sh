#!/bin/bash
# "stop GROUP:*" must keep a failed program down although an election follows, unless the stop was the beginning of an
# update. The failed own:agent is never stopped, and shows that the election retries failed programs.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44170 nodes=3
rules "$(application shop 1 "$(optional db 1 n1)$(optional web 1 n2)")
	$(application logs 1 "$(optional rotator 1 n1)")
	$(application mail 1 "$(optional mailer 1 n1)")
	$(application own 2 "$(optional agent 1 n1)")"
configure < <(group shop db web && group logs rotator && group mail mailer && group own agent)
cluster
await_running shop:db shop:web logs:rotator mail:mailer own:agent

failed=(shop:db logs:rotator own:agent)
ends_with 0 '' at 1 signal HUP "${failed[@]}"
for n in 1 2; do soon sees "$n" EXITED "${failed[@]}" || untried "n$n does not see the failures"; done
forget_events

ends_with 0 '^mail:mailer: stopped$' at 1 stop 'mail:*'
grep -q warning <<<"$said" && wrong "the stop of a healthy group warns: $said"

ends_with 0 '^$' at 1 stop 'logs:*'
ends_with 0 'removed' at 1 remove logs
ends_with 0 'added' at 1 add logs
soon happened 'start rotator' || wrong "the update does not start the program that had failed: $(events)"

ends_with 0 '^shop:web: stopped$' at 2 stop 'shop:*'
shut_down 3
await_loss 1 3
start 3
soon happened 'start agent' || untried "the election does not retry a failed program: $(events)"
soon settled || untried "n3 does not return"
soon 3 happened 'start db' && wrong "the stop does not hold: $(events)"
right "the stop of a group covers its failed programs"
