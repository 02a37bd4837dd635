#!/bin/bash
# A program fails because it writes outside of writable. "why" should name the option.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/data"
conf <<X
[program:web]
command=/bin/sh -c "touch $d/other; echo giving up; exit 1"
environment=LC_ALL=C
writable=$d/data
redirect_stderr=true
startretries=0
X
check | grep -q Landlock && skip "needs Landlock"
up
reach web FATAL
soon eval 'ctl why web | grep "limited by writable=$d/data"' && right "why names writable"
wrong "why says: $(ctl why web | head -n 3)"
