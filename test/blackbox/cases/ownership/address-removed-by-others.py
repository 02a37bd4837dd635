#!/usr/bin/env python3
# A network manager removes the address of a running program, as systemd-networkd and NetworkManager do when they
# restart. The address must come back on some node, or the node must say that it is gone.
# CONTROL=1 leaves the trigger out.
# needs: root ip
import os
import sys

sys.path.insert(0, os.environ["CONFORMANCE"])
import re
import time

from harness import PATIENCE
from partition_harness import Net, Timeout, app, ip, prg, pulse, rules, wait_until

CONTROL = bool(os.environ.get("CONTROL"))


def end(good, text):
    print(("right: " if good else "wrong: ") + " ".join(text.split())[:280])
    sys.exit(0 if good else 1)


def rule(nodes="n2,n3,n1", policy="QUORUM"):
    return rules(
        app(
            "db",
            [prg("db", identifiers=nodes, start_sequence=1, running_failure_strategy="RESTART_PROCESS")],
            start_sequence=1,
            partition_policy=policy,
        )
    )


def within(seconds, test):
    try:
        return wait_until(test, seconds, period=0.2)
    except Timeout:
        return None


def holders(C, address):
    return [n.nick for n in C if " %s/" % address in ip("-n", n.space, "-o", "addr")]


def noticed(node):
    """The node does not claim that all is well."""
    return "RUNNING" not in node.ctl("status", "db")[1] or re.search(
        "address|interface|carrier|eth[01]", node.ctl("doctor")[1]
    )


C = Net(programs=pulse("db", address="10.77.0.50/24"), rules=rule())
C.wait_run("db", ["n2"])
time.sleep(2)
if not CONTROL:
    ip("-n", C["n2"].space, "addr", "del", "10.77.0.50/24", "dev", "eth0")
good = within(PATIENCE, lambda: holders(C, "10.77.0.50") or noticed(C["n2"]))
end(good, "the address is on %s; doctor: %s" % (holders(C, "10.77.0.50") or "no node", C["n2"].ctl("doctor")[1]))
