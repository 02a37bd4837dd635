#!/bin/bash
# A program runs and does not answer its alive_check (alive_action=none). "status", "why", "doctor" or "history" should
# say that the check fails.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:gateway]
command=sleep 1000
startsecs=0
alive_check=unix://$d/no-listener
alive_period=1
alive_failures=1
alive_action=none
X
up
soon grep -q 'not alive' "$d/d.log"
reports() {
	ctl status
	ctl status -o wide
	ctl why gateway
	ctl doctor
	ctl history
}
names_check() { reports | grep -iE 'not alive|alive_check|unhealthy|not healthy|check fail|failing check'; }
soon names_check && right "$(names_check | head -n 1 | tr -s ' ')"
wrong "only the log of the daemon says that gateway is not alive. why says: $(ctl why gateway | head -n 1)"
