#!/bin/bash
# Twenty programs log to the standard output of the daemon, whose reader stands still. logrotate sends SIGUSR2, then the
# host shuts down. The daemon should begin to stop its programs at once: a container is killed after 10 s.
. "$(dirname "$0")/../lib.bash"
conf silent=true <<X
[program:first]
command=/bin/sh -c 'trap "echo >$d/stopped; exit" TERM; while :; do sleep 0.1; done'
[program:loud]
command=/bin/sh -c 'while :; do echo 0123456789012345678901234567890123456789012345678901234567890123456789; done'
process_name=%(program_name)s_%(process_num)02d
numprocs=20
stdout_logfile=/dev/stdout
stdout_logfile_maxbytes=0
stderr_logfile=NONE
X
mkfifo "$d/pipe"
# shellcheck disable=SC2217 # This reader holds the pipe open and never reads.
sleep 60 <"$d/pipe" &
"$SUPERVISORD" -n -c "$d/s.conf" >"$d/pipe" 2>&1 &
pid=$!
daemons+=("$pid")
soon answers
sleep 2
kill -USR2 "$pid"
sleep 0.1
kill -TERM "$pid"
soon 8 test -e "$d/stopped" && right "the programs get their stop signal in time"
wrong "8 s after SIGUSR2 and SIGTERM no program has got its stop signal"
