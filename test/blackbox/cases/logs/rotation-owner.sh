#!/bin/bash
# An administrator makes the log of a program readable for one group only (mode 640). After its rotation, the new log
# should have the same owner and mode.
# Sources: Supervisor/supervisor#123, #114, #1071
. "$(dirname "$0")/../lib.bash"
touch "$d/a.log"
chown nobody "$d/a.log" 2>/dev/null
chmod 640 "$d/a.log"
before=$(stat -c '%U %a' "$d/a.log")
conf <<X
[program:a]
command=/bin/sh -c "while :; do echo 0123456789012345678901234567890123456789; sleep 0.02; done"
stdout_logfile=$d/a.log
stdout_logfile_maxbytes=1000
stdout_logfile_backups=1
X
up
soon test -s "$d/a.log.1"
is_as_before() { after=$(stat -c '%U %a' "$d/a.log") && [ "$after" = "$before" ]; }
soon is_as_before && right "the new log is '$after', as before"
wrong "the log was '$before', and after its rotation it is '$after'"
