#!/bin/bash
# A script leaks connections to a daemon that may open 256 files. Some follow a log, some are idle after a request, and
# some are silent. The daemon should still answer, and start a program.
# needs: python3 prlimit
. "$(dirname "$0")/../lib.bash"
conf minfds=256 <<<$'[program:web]\ncommand=sleep 1000\nstartsecs=0'
prlimit --nofile=256:256 "$SUPERVISORD" -n -c "$d/s.conf" >>"$d/out" 2>&1 &
pid=$!
daemons+=("$pid")
reach web RUNNING
python3 - "$d" <<'X' &
import socket, sys, time
held = []
for path in 90 * ['/ops/logs?follow=true', '/ops/status', None]:
    held.append(socket.socket(socket.AF_UNIX))
    held[-1].connect(sys.argv[1] + '/s.sock')
    if path:
        held[-1].sendall(f'GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n'.encode())
open(sys.argv[1] + '/leaked', 'w')
time.sleep(1000)
X
soon test -e "$d/leaked" || wrong "the script cannot open its connections"
ends_with 0 'web: started' timeout "$PATIENCE" "$SUPERVISORCTL" -c "$d/s.conf" restart web
open=$(find "/proc/$pid/fd" -mindepth 1 | wc -l)
((open < 128)) || wrong "the daemon has $open of 256 files open"
right "the daemon restarts a program, and has $open files open"
