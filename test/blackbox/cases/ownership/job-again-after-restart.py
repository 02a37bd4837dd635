#!/usr/bin/env python3
# The usual node of a job with catch_up is down, and another one does the run. Then all nodes restart. The run must
# not be done again.
# needs: root ip
# weight: 5

import time

from harness import PATIENCE
from partition_harness import Net, app, once, prg, rules, wait_until

C = Net(
    programs=once("job", 0, schedule="*/20 * * * * *", catch_up="true"),
    rules=rules(app("job", [prg("job", identifiers="n2,n3,n1")], partition_policy="QUORUM")),
)
try:
    time.sleep(2)
    due = (time.time() + 3) // 20 * 20 + 20

    C["n2"].stop()
    wait_until(lambda: [a for a in C.activity("end") if a[0] >= due], PATIENCE, "the run on n3")
    time.sleep(1)
    for nick in ("n1", "n3"):
        C[nick].stop()
    for node in C:
        if not node.alive():
            node.start()
    time.sleep(max(0, due + 16 - time.time()))
    runs = [a[3] for a in C.activity("start") if due <= a[0] < due + 19]
    assert len(runs) == 1, "one time of the schedule was run on %s" % runs
finally:
    C.close()
