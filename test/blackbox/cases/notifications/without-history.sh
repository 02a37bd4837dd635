#!/bin/bash
# [notify:me] with history=false: a program becomes FATAL. The receiver should get the message, or the daemon or
# "supvisors check" should say that notifications need the history.
. "$(dirname "$0")/../lib.bash"
conf history=false <<X
[notify:me]
when=fatal
command=/bin/sh -c 'cat >>$d/told'
gather=0
[program:web]
command=false
startretries=0
X
warned() { {
	check
	cat "$d/d.log"
} | grep -i notify | grep -i histor; }
up
reach web FATAL
soon eval 'test -s "$d/told" || warned' && right "$(cat "$d/told" 2>/dev/null || warned | head -n 1)"
wrong "web is FATAL, the receiver gets no message, and there is no warning"
