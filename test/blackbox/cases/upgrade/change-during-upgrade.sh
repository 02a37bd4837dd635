#!/bin/bash
# A package manager brings a new daemon and new files of programs at the same time. A program with restart_on_change
# should be restarted also when its file changes during the upgrade in place.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:app]
command=/bin/sh -c 'cat $d/\$0.conf >$d/\$0.seen; exec sleep 1000' %(process_num)d
process_name=%(program_name)s_%(process_num)d
numprocs=40
startsecs=0
restart_on_change=$d/%(process_num)d.conf
X
for i in $(seq 0 39); do echo old >"$d/$i.conf"; done
up
soon test -e "$d/39.seen"
sleep 1.5
ctl upgrade >/dev/null &
upgrade=$!
for i in $(seq 0 39); do
	echo new >"$d/new"
	mv "$d/new" "$d/$i.conf"
	sleep 0.01
done
wait $upgrade
soon eval '[ $(cat "$d"/*.seen | grep -c new) = 40 ]' && right "all programs have the new files"
wrong "$(cat "$d"/*.seen | grep -c old) of 40 programs still have the old file"
