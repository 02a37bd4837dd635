#!/bin/bash
# systemd-tmpfiles or tmpwatch removes the daemon's socket from /tmp. The daemon should create it again. At least, the
# next start must not run every program a second time beside the first daemon.
# Source: Supervisor/supervisor#1710
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:a]
command=/bin/sh -c "echo \$\$ >>$d/started; exec sleep 1000"
X
up
soon test -s "$d/started"
rm "$d/s.sock"
soon answers && right "the daemon creates its socket again"
"$SUPERVISORD" -n -c "$d/s.conf" >"$d/out2" 2>&1 &
daemons+=($!)
soon 8 eval '[ $(wc -l <"$d/started") = 2 ]' || right "the second daemon does not start the program: $(grep -E 'Error|ERRO' "$d/out2" | head -n 1)"
wrong "the socket is not created again, and the next start runs the program a second time beside the first"
