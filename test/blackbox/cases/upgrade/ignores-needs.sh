#!/bin/bash
# Programs with depends_on=db have ended, and db is stopped. Their automatic restarts come due during an upgrade in
# place. They should wait for db, as they do without the upgrade.
# heavy
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:db]
command=sleep 1000
startsecs=0
priority=1
[program:web]
command=/bin/sh -c 'echo start >>$d/starts; exec sleep 1000'
process_name=%(program_name)s_%(process_num)02d
numprocs=60
startsecs=0
autorestart=true
restart_delay=1
depends_on=db
priority=2
stdout_logfile=NONE
stderr_logfile=NONE
[program:many]
command=sleep 1000
process_name=%(program_name)s_%(process_num)03d
numprocs=200
autostart=false
X
up
for try in 1 2 3 4; do
	ctl start db >/dev/null
	soon eval '[ $(ctl status "web:*" | grep -c RUNNING) = 60 ]' || untried "web does not start"
	soon awk "END { exit NR < 60 * $try }" "$d/starts" || untried "not all programs have noted their start"
	processes=$(ctl status 'web:*' | grep -o 'pid [0-9]*' | cut -c5-)
	ctl stop db >/dev/null
	before=$(wc -l <"$d/starts")
	(
		sleep 1.1
		ctl upgrade >/dev/null
	) &
	upgrade=$!
	for process in $processes; do
		kill -9 "$process"
		sleep 0.015
	done
	wait $upgrade
	sleep 1.2
	after=$(wc -l <"$d/starts")
	[ "$after" = "$before" ] || wrong "$((after - before)) of 60 programs started during upgrade $try, and db is $(state db)"
done
right "the programs wait for db"
