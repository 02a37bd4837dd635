#!/usr/bin/env python3
# Only the link between n1 and the owner n2 is cut. Both still reach n3, so a majority exists, and the process must run
# exactly once.
# needs: root ip
# weight: 3
import time

from _owner import end, rule, within
from harness import PATIENCE
from partition_harness import Net, program

C = Net(programs=program("db", "%(here)s/pulse.py db", stopwaitsecs=1), rules=rule())
C.wait_run("db", ["n2"])
C.silence("n1", "n2")
C.silence("n2", "n1")
time.sleep(15)
if not within(PATIENCE, lambda: C.running("db")):
    end(False, "40 s after one link was cut, db runs nowhere: " + C["n3"].ctl("why", "db")[1].splitlines()[0])
end(not C.twice("db"), "db runs, and ran twice at %d moments" % len(C.twice("db")))
