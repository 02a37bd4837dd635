#!/bin/bash
# supervisor-stdout, the usual way to have all programs' output in `docker logs`: a listener with a result_handler that
# prints.
. "$(dirname "$0")/../lib.bash"
cat >"$d"/l.py <<'P'
import sys
def w(s): sys.stdout.write(s); sys.stdout.flush()
while 1:
    w('READY\n'); h=dict(x.split(':') for x in sys.stdin.readline().split()); d=sys.stdin.read(int(h['len']))
    a,b=d.split('\n',1); a=dict(x.split(':') for x in a.split()); r='%s %s | %s'%(a['processname'],a['channel'],b)
    w('RESULT %d\n%s'%(len(r),r))
P
printf 'def event_handler(event, response):\n    print(response.decode(), flush=True)\n' >"$d"/supervisor_stdout.py
cat >"$d"/s.conf <<C
[supervisord]
nodaemon=true
logfile=$d/log
pidfile=$d/pid
childlogdir=$d
[program:web]
command=/bin/sh -c 'echo hello; sleep 100'
stdout_events_enabled=true
[eventlistener:stdout]
command=/usr/bin/python3 $d/l.py
events=PROCESS_LOG
result_handler=supervisor_stdout:event_handler
C
PYTHONPATH=$d "$SUPERVISORD" -s -c "$d"/s.conf >"$d"/out 2>&1 &
p=$!
soon grep -q 'web stdout | hello' "$d/out"
kill $p
wait $p
grep -q 'web stdout | hello' "$d"/out && {
	echo "right: the output of web is on the daemon's standard output"
	exit 0
}
echo "wrong: with result_handler=supervisor_stdout:event_handler nothing is printed; $(grep -c rejected "$d"/log) events rejected"
exit 1
