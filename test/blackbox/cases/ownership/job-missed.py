#!/usr/bin/env python3
# The node of a job with catch_up is cut off a second before a run. Another node must do that run.
# needs: root ip
# weight: 5

import time

from partition_harness import Net, app, once, prg, rules

C = Net(
    programs=once("job", 0, schedule="*/20 * * * * *", catch_up="true"),
    rules=rules(app("job", [prg("job", identifiers="n2,n3,n1")], partition_policy="QUORUM")),
)
try:
    time.sleep(2)
    due = (time.time() + 3) // 20 * 20 + 20

    time.sleep(due - 1 - time.time())
    C.cut(["n2"])
    time.sleep(due + 18 - time.time())
    runs = [a[3] for a in C.activity("start") if a[0] >= due]
    assert len(runs) == 1, "the run that was due a second after the cut was done on %s" % (runs or "no node")
finally:
    C.close()
