#!/bin/bash
# alive_check has a login in its address. docs/operate/status.md: the history never contains passwords. Nor may the chat or
# the log get it.
# CONTROL=1 leaves the login out.
. "$(dirname "$0")/../lib.bash"
receiver 33230
[ "$CONTROL" ] || who=monitor:hunter2@
conf <<X
[notify:chat]
url=http://127.0.0.1:33230/hook
gather=0
[program:web]
command=sleep 1000
alive_check=http://${who}127.0.0.1:33231/health
alive_period=1
alive_failures=1
alive_action=none
X
up
soon test -s "$d/told" || untried "no notification came"
found=
ctl history | grep -q hunter2 && found+=" history"
grep -q hunter2 "$d/told" && found+=" chat"
grep -q hunter2 "$d/d.log" && found+=" log"
ctl why web | grep -q hunter2 && found+=" why"
[ "$found" ] && wrong "the password of the check is in:$found"
right "the password of the check is nowhere"
