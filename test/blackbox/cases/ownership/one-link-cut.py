#!/usr/bin/env python3
# Only the link between n1 and the owner n2 is cut. Both still reach n3, so a majority exists, and the process must run
# exactly once.
# needs: root ip
# weight: 3
import os
import sys
import time

sys.path.insert(0, os.environ["CONFORMANCE"])
from harness import PATIENCE
from partition_harness import Net, Timeout, app, prg, program, rules, wait_until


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


C = Net(programs=program("db", "%(here)s/pulse.py db", stopwaitsecs=1), rules=rule())
C.wait_run("db", ["n2"])
C.silence("n1", "n2")
C.silence("n2", "n1")
time.sleep(15)
if not within(PATIENCE, lambda: C.running("db")):
    end(False, "40 s after one link was cut, db runs nowhere: " + C["n3"].ctl("why", "db")[1].splitlines()[0])
end(not C.twice("db"), "db runs, and ran twice at %d moments" % len(C.twice("db")))
