#!/bin/bash
# A listener that cannot take one event (childutils.listener.fail: its mail server is away) must not keep the daemon
# busy.
D=$(mktemp -d)
trap 'rm -rf $D' EXIT
printf 'from supervisor import childutils\nwhile 1:\n    childutils.listener.wait(); childutils.listener.fail()\n' >"$D"/l.py
printf '[supervisord]\nnodaemon=true\nlogfile=%s/log\npidfile=%s/pid\nchildlogdir=%s\n[program:web]\ncommand=/bin/sleep 100\n[eventlistener:l]\ncommand=/usr/bin/python3 %s/l.py\nevents=PROCESS_STATE_RUNNING\n' "$D" "$D" "$D" "$D" >"$D"/s.conf
"$SUPERVISORD" -s -c "$D"/s.conf &
p=$!
sleep 6
n=$(grep -c rejected "$D"/log)
t=$(awk '{print $14+$15}' /proc/$p/stat)
s=$(stat -c %s "$D"/log)
kill $p
wait $p
w="one event was rejected $n times in about 5 s: $((t * 10)) ms of CPU, $((s / 1024)) KiB of log"
[ "$n" -lt 5000 ] && {
	echo "right: $w"
	exit 0
}
echo "wrong: $w"
exit 1
