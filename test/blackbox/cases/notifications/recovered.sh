#!/bin/bash
# [notify:me] has when=fatal,recovered. A program becomes FATAL, the daemon is upgraded in place, and the user starts
# the program again. The receiver should learn that it runs again, as without the upgrade.
. "$(dirname "$0")/../lib.bash"
conf <<X
[notify:me]
when=fatal,recovered
command=/bin/sh -c 'cat >>$d/told'
gather=0
[program:web]
command=/bin/sh -c 'test -e $d/good && exec sleep 1000; exit 1'
startretries=0
X
up
soon grep -q web "$d/told" || untried "no message about the failure"
ctl upgrade >/dev/null
sleep 1
soon answers
touch "$d/good"
ctl start web >/dev/null
reach web RUNNING
soon eval '[ $(wc -l <"$d/told") -gt 1 ]' && right "$(tail -n 1 "$d/told")"
wrong "the receiver knows only: $(tail -n 1 "$d/told")"
