#!/bin/bash
# A program fails again and again and becomes FATAL. "supervisorctl doctor" should name it, and its exit status should
# not be 0.
# Source: Unitech/pm2#1496
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:a]
command=/bin/sh -c "sleep 0.1; exit 1"
startsecs=0
restart_limit=4/60
startretries=1
X
up
reach a FATAL
said=$(ctl doctor)
status=$?
[ $status != 0 ] && grep -qw a <<<"$said" && right "$(head -n 1 <<<"$said")"
wrong "a is FATAL, and doctor says '$said' with status $status"
