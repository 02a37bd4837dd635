#!/bin/bash
# After it has detached itself the daemon is found by its name, as init scripts, check_procs -C, pgrep, pidof and
# killall do.
. "$(dirname "$0")/../lib.bash"
cat >"$d"/s.conf <<C
[supervisord]
logfile=$d/log
pidfile=$d/pid
childlogdir=$d
C
ln -s "$SUPERVISORD" "$d"/supervisord
"$d/supervisord" -c "$d"/s.conf >/dev/null 2>&1
soon test -s "$d/pid" || untried "the daemon writes no pid file"
p=$(cat "$d"/pid)
c=$(cat /proc/"$p"/comm)
kill "$p"
[ "$c" = supervisord ] && {
	echo "right: the daemon's name is supervisord"
	exit 0
}
echo "wrong: started as 'supervisord -c FILE' its process is named '$c': pgrep -x supervisord finds nothing"
exit 1
