#!/bin/bash
# A file in conf.d has a mistake, and an administrator runs "supervisorctl reload". The command should report the
# mistake, and every program should run on, as it does after "reread" and "update".
# Sources: rfk/django-supervisor#11, Supervisor/supervisor#918, #990, #1267
. "$(dirname "$0")/../lib.bash"
for mistake in numprocs=x stdout_logfile=/no/such/folder/new.log user=nosuchuser; do
	conf <<<$'[program:shop]\ncommand=sleep 1000\nstartsecs=0'
	up
	reach shop RUNNING
	printf '[program:new]\ncommand=sleep 1000\n%s\n' "$mistake" >>"$d/s.conf"
	said=$(ctl reload)
	status=$?
	sleep 1.5
	soon is shop RUNNING || lost+=" $mistake"
	kill "$pid" 2>/dev/null
	wait "$pid" 2>/dev/null
	daemons=()
done
[ -z "$lost" ] && right "shop runs on. reload says: $said"
wrong "reload says '$said' (status $status), then the daemon and all programs are gone, after:$lost"
