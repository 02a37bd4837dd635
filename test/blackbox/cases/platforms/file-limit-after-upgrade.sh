#!/bin/bash
# The daemon starts with a soft limit of 1500 open files, and raises only its own. A program that starts after an
# upgrade in place should get 1500 too.
. "$(dirname "$0")/../lib.bash"
[ "$(ulimit -Hn)" -gt 1600 ] || skip "needs a hard limit of more than 1600 open files"
conf <<X
[program:db]
command=sh -c 'ulimit -Sn >$d/limit; exec sleep 1000'
autostart=false
startsecs=0
X
ulimit -Sn 1500
up
answer=$(ctl upgrade) || untried "$answer"
ctl start db >/dev/null
soon test -s "$d/limit" || timed_out "the program does not start"
[ "$(cat "$d/limit")" = 1500 ] && right "the program may open 1500 files"
wrong "the program may open $(cat "$d/limit") files, not 1500"
