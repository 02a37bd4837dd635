#!/bin/bash
# A database recovers after a crash, and says EXTEND_TIMEOUT_USEC each second, as MariaDB does. With ready_check=notify
# the daemon should wait for it beyond ready_timeout, as systemd does.
# Source: systemd/systemd#7214
. "$(dirname "$0")/../lib.bash"
cat >"$d/db.py" <<'X'
import os, socket, time
def notify(text):
    name = os.environ['NOTIFY_SOCKET']
    s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); s.connect('\0' + name[1:] if name[0] == '@' else name); s.send(text.encode())
for i in range(7): notify('EXTEND_TIMEOUT_USEC=5000000\nSTATUS=recovery %d of 7' % i); time.sleep(1)
notify('READY=1'); time.sleep(1000)
X
conf <<X
[program:db]
command=python3 $d/db.py
ready_check=notify
ready_timeout=4
startretries=0
X
up
soon is db 'RUNNING|FATAL'
is db RUNNING && right "db runs after its recovery"
wrong "the daemon ended the recovery: $(ctl status db | tr -s ' ')"
