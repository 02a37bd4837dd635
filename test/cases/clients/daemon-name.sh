#!/bin/bash
# After it has detached itself the daemon is found by its name, as init scripts, check_procs -C, pgrep, pidof and
# killall do.
D=$(mktemp -d)
trap 'rm -rf $D' EXIT
cat >"$D"/s.conf <<C
[supervisord]
logfile=$D/log
pidfile=$D/pid
childlogdir=$D
C
ln -s "$SUPERVISORD" "$D"/supervisord
"$D/supervisord" -c "$D"/s.conf >/dev/null 2>&1
sleep 2
p=$(cat "$D"/pid)
c=$(cat /proc/"$p"/comm)
kill "$p"
while [ -d /proc/"$p" ]; do sleep .1; done
[ "$c" = supervisord ] && {
	echo "right: the daemon's name is supervisord"
	exit 0
}
echo "wrong: started as 'supervisord -c FILE' its process is named '$c': pgrep -x supervisord finds nothing"
exit 1
