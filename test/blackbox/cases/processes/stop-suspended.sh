#!/bin/bash
# A user suspends a program with "supervisorctl signal STOP a" and stops it later. The program should get the chance to
# handle its SIGTERM, as under systemd, which sends SIGCONT after it.
# Source: ros/ros_comm#995
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:a]
command=/bin/bash -c "trap 'echo saved >$d/saved; exit 0' TERM; while :; do sleep 0.1; done"
stopwaitsecs=4
X
up
reach a RUNNING
ctl signal STOP a >/dev/null
ctl stop a >/dev/null
[ -e "$d/saved" ] && right "the program could save its data"
wrong "the program never handled SIGTERM: $(grep -a 'stopped: a' "$d/d.log" | cut -d' ' -f4-)"
