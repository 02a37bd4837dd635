#!/bin/bash
# A cleaner of /tmp removes the log file of a running program. "tail" should show new output, and "doctor" should say
# that the file was removed, until a user clears the log.
# Source: Supervisor/supervisor#1710
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:a]
command=/bin/sh -c "while :; do date +%%s; sleep 0.5; done"
stdout_logfile=$d/a.log
X
up
reach a RUNNING
soon test -s "$d/a.log"
rm "$d/a.log"
soon eval 'ctl tail a | grep -E "^[0-9]+$"' || timed_out "tail shows no new output: $(ctl tail a)"
ctl doctor | grep -q 'a\.log was removed' || wrong "doctor says: $(ctl doctor)"
ctl clear a >/dev/null
ctl doctor | grep -q 'a\.log' && wrong "after clear, doctor says: $(ctl doctor)"
right "tail shows new output, and doctor reports the removal"
