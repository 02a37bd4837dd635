#!/usr/bin/env python3
# A user kills the daemon and its watchdog. The program and its worker in another session must still end.
# needs: root ip
import os
import signal
import time

from _owner import expect_failover, start_owner
from partition_harness import program

net, _ = start_owner(program("db", "setsid -w %(here)s/pulse.py db", stopwaitsecs=1))
time.sleep(2)  # The daemon looks for new process groups about once a second.
node = net["n2"]
binary = os.path.realpath("/proc/%d/exe" % node.pid)
ours = [pid for pid in node.pids() if os.path.realpath("/proc/%d/exe" % pid) == binary]
for pid in sorted(ours, key=lambda pid: pid != node.pid):
    os.kill(pid, signal.SIGKILL)
expect_failover(net, "kill -9 of daemon and watchdog")
