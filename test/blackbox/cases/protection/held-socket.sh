#!/bin/bash
# A held socket stays open while its program is stopped or restarts (docs/programs/order-and-health.md), also in the program's
# runtime_directory. The case has its own /run.
# needs: root
. "$(dirname "$0")/../lib.bash"
[ "$CASE_MOUNTED" ] || {
	unshare -m true 2>/dev/null || skip "needs mount namespaces"
	CASE_MOUNTED=1 unshare -m "$0"
	exit
}
mount -t tmpfs run /run || skip "needs a /run of its own"
conf <<'X'
[program:web]
command=/bin/sh -c 'touch /run/web/pid && exec sleep 100'
sockets=unix:///run/web/web.sock
runtime_directory=web
X
connects() { python3 -c 'import socket; socket.socket(socket.AF_UNIX).connect("/run/web/web.sock")' 2>/dev/null; }
up
reach web RUNNING
connects || untried "no socket"
ctl stop web >/dev/null
soon test ! -e /run/web/pid || timed_out "the files of the run stay"
connects && right "a client can wait for the program"
wrong "between two runs the socket is gone, and clients fail"
