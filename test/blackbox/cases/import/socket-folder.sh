#!/bin/bash
# systemd creates the folder of a socket, because each boot empties /run. The imported socket should work without it too.
. "$(dirname "$0")/../lib.bash"
cat >"$d/web.service" <<X
[Service]
ExecStart=/bin/sleep 100
X
cat >"$d/web.socket" <<X
[Socket]
ListenStream=$d/run/web/web.sock
[Install]
WantedBy=sockets.target
X
"$SUPERVISORD" import "$d/web.service" >"$d/i.conf"
conf <"$d/i.conf"
up
reach web RUNNING
[ -S "$d/run/web/web.sock" ] || wrong "the socket is missing"
right "the socket is there"
