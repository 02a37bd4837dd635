#!/bin/bash
# A listener without buffer_size is busy while thirty workers fail, just after an upgrade in place. It should get all
# their events. A buffer_size of 10 that the user then writes should apply, although the section counts as unchanged.
# needs: python3 curl
. "$(dirname "$0")/../lib.bash"
cat >"$d/listen.py" <<'X'
import os, sys, time
while not os.path.exists(sys.argv[1] + '/go'):
    time.sleep(0.05)
while True:
    print('READY', flush=True)
    header = dict(x.split(':') for x in sys.stdin.readline().split())
    with open(sys.argv[1] + '/events', 'a') as events:
        print(sys.stdin.read(int(header['len'])), file=events)
    print('RESULT 2\nOK', end='', flush=True)
X
conf <<X
[program:worker]
command=sleep 1000
process_name=w%(process_num)d
numprocs=30
startsecs=0
autorestart=false
[eventlistener:mail]
command=python3 $d/listen.py $d
events=PROCESS_STATE_EXITED
startsecs=0
X
up
soon ctl status || untried "the workers do not start"
ends_with 0 '' ctl upgrade
ctl signal KILL 'worker:*' >/dev/null
have_exited() { [ "$(ctl status | grep -c EXITED)" = 30 ]; }
soon have_exited || untried "the workers do not exit"
touch "$d/go"
has_all() { [ "$(wc -l <"$d/events")" = 30 ]; }
soon has_all || wrong "30 workers have crashed, and the listener got $(wc -l <"$d/events") events"
ends_with 0 '^No config updates' ctl reread
echo buffer_size=10 >>"$d/s.conf"
ends_with 0 '^No config updates' ctl reread
ends_with 0 'supvisors_listener_queue_capacity\{[^}]*\} 10[^0-9]' curl -s --unix-socket "$d/s.sock" http://localhost/metrics
right "the listener got all events, and the written size applies"
