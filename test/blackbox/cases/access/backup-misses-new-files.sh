#!/bin/bash
# A program is added in conf.d, and update starts it. docs/cluster/backups.md: the backup has the configuration files. So it must
# have the new one.
# CONTROL=1 writes the file before the start.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/conf.d"
printf '[program:old]\ncommand=sleep 1000\n' >"$d/conf.d/old.conf"
add() { printf '[program:new]\ncommand=sleep 1000\n' >"$d/conf.d/new.conf"; }
printf '[include]\nfiles=%s/conf.d/*.conf\n' "$d" | conf
[ "$CONTROL" ] && add
up
add
ctl update >/dev/null
reach new RUNNING
ctl backup "$d/b.tgz" >/dev/null
tar tzf "$d/b.tgz" | grep -q old.conf || untried "the backup has no configuration"
tar tzf "$d/b.tgz" | grep -q new.conf || wrong "the program new runs, and the backup does not have its file"
right "the backup has the new file"
