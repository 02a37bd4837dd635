#!/bin/bash
# A program has stdout_logfile=syslog, and the user runs "supervisorctl tail". The answer should say where the output is.
# Source: Supervisor/supervisor#1443
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:web]
command=sleep 1000
stdout_logfile=syslog
startsecs=0
X
up
reach web RUNNING
said=$(ctl_on_terminal tail web | tail -n 1)
grep -qE 'stdout_logfile|syslog' <<<"$said" && right "$said"
wrong "tail says: $said"
