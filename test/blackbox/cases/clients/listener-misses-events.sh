#!/bin/bash
# An event listener follows all programs, and the daemon is upgraded in place some times. The listener should get every
# event, in the right order: RUNNING, EXITED, STARTING and so on.
# heavy
. "$(dirname "$0")/../lib.bash"
cat >"$d/listen.py" <<'X'
import sys
out = open(sys.argv[1], 'a')
while True:
    sys.stdout.write('READY\n'); sys.stdout.flush()
    header = dict(x.split(':') for x in sys.stdin.readline().split())
    body = dict(x.split(':') for x in sys.stdin.read(int(header['len'])).split())
    out.write('%s %s\n' % (body['processname'], header['eventname'].split('_')[-1])); out.flush()
    sys.stdout.write('RESULT 2\nOK'); sys.stdout.flush()
X
conf <<X
[program:p]
command=sleep 1.2
process_name=%(program_name)s_%(process_num)02d
numprocs=100
startsecs=1
autorestart=true
priority=1
stdout_logfile=NONE
stderr_logfile=NONE
[program:many]
command=sleep 1000
process_name=%(program_name)s_%(process_num)04d
numprocs=2000
autostart=false
priority=500
[eventlistener:ears]
command=python3 -u $d/listen.py $d/heard
events=PROCESS_STATE
buffer_size=100000
priority=1000
X
up
soon test -s "$d/heard"
sleep 1
for i in $(seq 7); do
	ctl upgrade >/dev/null
	sleep 0.9
done
sleep 2
gaps=$(grep -v ears "$d/heard" | awk 'BEGIN { after["STARTING"] = "RUNNING"; after["RUNNING"] = "EXITED"; after["EXITED"] = "STARTING" }
	($1 in last) && after[last[$1]] != $2 { n++ } { last[$1] = $2 } END { print n + 0 }')
[ "$gaps" = 0 ] && right "the listener got all events in order"
wrong "$gaps events are missing or come in the wrong order, of $(wc -l <"$d/heard")"
