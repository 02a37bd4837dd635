"""Helpers for the cases about the end of a lease. The program db runs on n2, else n3, else n1."""

import ctypes
import subprocess
import sys
import time

from harness import PATIENCE
from partition_harness import Net, Timeout, app, prg, rules, wait_until

CLONE_NEWNS = 0x20000

# Killed daemons leave folders in /run, so each case gets its own.
if ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0:
    subprocess.run("mount --make-rprivate / && mount -t tmpfs none /run", shell=True, check=True)


def end(good, text):
    print(("right: " if good else "wrong: ") + text)
    sys.exit(0 if good else 1)


def within(seconds, test):
    try:
        return wait_until(test, seconds, period=0.2)
    except Timeout:
        return None


def start_owner(programs):
    """Start a cluster with db under QUORUM, and return it with the run of db on n2."""
    db = prg("db", identifiers="n2,n3,n1", start_sequence=1, running_failure_strategy="RESTART_PROCESS")
    net = Net(programs=programs, rules=rules(app("db", [db], start_sequence=1, partition_policy="QUORUM")))
    run = net.wait_run("db", ["n2"])
    time.sleep(1)
    return net, run


def expect_failover(net, after):
    if not within(PATIENCE, lambda: len(net.runs("db")) > 1):
        end(False, "after %s, no other node started db" % after)
    time.sleep(1)
    twice = net.twice("db")
    end(not twice, "after %s, db %s twice" % (after, "ran" if twice else "never ran"))


def expect_fatal(programs):
    net = Net(programs=programs)
    net["n2"].ctl("start", "db")
    wait_until(lambda: "FATAL" in net["n2"].ctl("status", "db")[1], PATIENCE, "FATAL")
    within(PATIENCE, lambda: net["n1"].process("db:db")["statename"] == "FATAL")
    state = net["n1"].process("db:db")["statename"]
    end(state == "FATAL", "db is FATAL on its node, and %s for the cluster" % state)
