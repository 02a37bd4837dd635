#!/bin/bash
# The rules give a step_scope to a step, to a service and to a scheduled program. check must warn of the last two.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44770 nodes=1
rules "$(application shop 1 "$(optional mount 1 n1 "$(step_scope HOST)")
	$(optional web 2 n1 '<step_scope>HOST</step_scope>')$(optional report 3 n1 "$(step_scope CLUSTER)")")"
configure < <(group shop step:mount web step:report && echo 'schedule=0 3 * * *')
"$SUPERVISORD" check -c "$d/1/s.conf" >"$d/said" 2>&1
grep -q 'web.*step_scope is ignored' "$d/said" || wrong "check does not warn of the service: $(cat "$d/said")"
grep -q 'step_scope of shop:report is ignored' "$d/said" || wrong "check does not warn of the job: $(cat "$d/said")"
grep -q 'mount.*step_scope\|step_scope.*mount' "$d/said" && wrong "check warns of the step: $(cat "$d/said")"
right "check warns of each step_scope that has no effect"
