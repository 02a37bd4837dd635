#!/bin/bash
# A user runs "supervisorctl restart laravel-worker" for a program with numprocs=2. The command should restart both
# processes, or say that it takes laravel-worker:*
# Sources: laravel/docs#1590, symfony/symfony-docs#11978, Supervisor/supervisor#454, #1035
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:laravel-worker]
command=sleep 1000
process_name=%(program_name)s_%(process_num)02d
numprocs=2
startsecs=0
X
up
said=$(ctl_on_terminal restart laravel-worker | tail -n 1)
grep -qF 'laravel-worker:' <<<"${said#laravel-worker: }" || grep -q started <<<"$said" && right "$said"
wrong "$said"
