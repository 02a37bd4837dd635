#!/usr/bin/env python3
# The owner n2 is cut off, and waits for its lease. A user stops db in the other part. The stop must hold when n2
# returns. A stop on a node that is cut off must not report success while db runs elsewhere.
# needs: root ip
# weight: 3

import time

from _owner import end, start_owner, within
from harness import PATIENCE
from partition_harness import program

net, _ = start_owner(program("db", "%(here)s/pulse.py db", stopwaitsecs=1))


def cut_off_owner():
    net.cut(["n2"])
    net.wait_run("db", ["n3"])
    if not within(PATIENCE, lambda: "no majority" in net["n2"].ctl("why", "db")[1]):
        end(False, "n2 does not miss the majority")


cut_off_owner()
if not within(PATIENCE, lambda: net["n1"].ctl("stop_process", "db")[0] == 0):
    end(False, "db could not be stopped in the part with the majority")
runs = len(net.runs("db"))
net.heal()
if not within(PATIENCE, lambda: "STOPPED" in net["n2"].ctl("status", "db")[1]):
    end(False, "n2 has not given up its start: " + net["n2"].ctl("status", "db")[1])
time.sleep(2)
if len(net.runs("db")) != runs:
    end(False, "db ran again after the stop")

if not within(PATIENCE, lambda: net["n2"].ctl("start", "db")[0] == 0):
    end(False, "db could not be started again")
cut_off_owner()
status, said = net["n2"].ctl("stop", "db")
end(status != 0 and "may run in the other part" in said, "the stop held, and the cut-off node says: " + said.strip())
