#!/bin/bash
# docs/apps/deploys.md: the state folder needs room for a second copy of the archive. 40 uploads of one release at once, of
# which only one can roll out, must not take 40 copies. CONTROL=1 makes one upload.
# heavy
. "$(dirname "$0")/../lib.bash"
mkdir "$d/srv"
conf <<X
[inet_http_server]
port=127.0.0.1:33250
username=ops
password=secret
[release:shop]
path=$d/srv
user=$(id -un)
maxbytes=1MB
[program:shop]
command=sleep 1000
X
up
held=$(
	python3 - $pid "$([ "$CONTROL" ] && echo 1 || echo 40)" <<'X'
import glob, os, socket, stat, sys, time
def on_disk():
    total = 0
    for fd in glob.glob('/proc/%s/fd/*' % sys.argv[1]):
        try: s = os.stat(fd)
        except OSError: continue
        total += s.st_size if stat.S_ISREG(s.st_mode) else 0
    return total
before, clients = on_disk(), []
for _ in range(int(sys.argv[2])):
    s = socket.create_connection(('127.0.0.1', 33250)); s.settimeout(0.5); clients.append(s)
    try: s.sendall(b'PUT /ops/releases/shop HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic b3BzOnNlY3JldA==\r\nContent-Length: 1048576\r\n\r\n' + bytes(1000000))
    except OSError: pass
time.sleep(3); print((on_disk() - before) // 1000000)
X
)
[ "$held" -le 10 ] || wrong "with maxbytes=1MB, uploads that are under way hold $held MB of the state disk"
right "uploads hold $held MB"
