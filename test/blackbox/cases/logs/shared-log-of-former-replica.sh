#!/bin/bash
# Two replicas write to one file, and one of them leaves the node. logs must still show its line, under its name.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:web]
command=sh -c 'echo "line of \$SUPERVISOR_PROCESS_NAME"; exec sleep 1000'
replicas=2
startsecs=0
stdout_logfile=$d/web.log
X
up
written() { [ "$(grep -sc line "$d/web.log")" = 2 ]; }
soon written || untried "the replicas have not written"
ends_with 0 '' ctl scale web=1
has_left() { ! ctl status | grep -q web_1; }
soon has_left || untried "web_1 stays"
ends_with 0 'line of web_1' ctl logs web:web_1
[[ $said == *web_0* ]] && wrong "logs of web_1 shows: $said"
ends_with 0 'web_1 +\| line of web_1' ctl logs web
right "the line of a former replica keeps its name"
