#!/bin/bash
# systemd-tmpfiles or tmpwatch removes the daemon's socket from /tmp. The daemon should create it again, and leave its
# programs running.
# Source: Supervisor/supervisor#1710
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:a]
command=/bin/sh -c "echo \$\$ >>$d/started; exec sleep 1000"
X
up
soon test -s "$d/started"
rm "$d/s.sock"
soon answers || wrong "the socket is not created again"
ends_with 0 "^$(head -n 1 "$d/started")$" ctl pid a
right "the daemon creates its socket again"
