#!/usr/bin/env python3
# A user's network cuts off n2 for 6 s. Afterwards n1 and n3, which never lost each other, must still be one cluster: no
# new election, no third copy of what runs on n1.
# needs: root ip
# weight: 3
import sys
import time

from partition_harness import Net, app, prg, pulse, rules

lost, third = [], 0
for _ in range(2):
    C = Net(
        programs=pulse("web"),
        rules=rules(
            app(
                "web",
                [prg("web", identifiers="n1,n3,n2", start_sequence=1, running_failure_strategy="RESTART_PROCESS")],
                start_sequence=1,
            )
        ),
    )
    try:
        C.wait_run("web", ["n1"])
        C.cut(["n2"])
        time.sleep(6)
        C.heal()
        time.sleep(10)
        text = C["n1"].ctl("history", "--nodes", "all")[1]
        lost += [line[11:] for line in text.splitlines() if "n3 n1 is STOPPED" in line or "n1 n3 is STOPPED" in line]
        third += "n3" in [run.node for run in C.runs("web")]
    finally:
        C.close()
if lost or third:
    print(
        "wrong: after healing, healthy nodes lost each other %d times (%s), and web was started on a third node %d times"
        % (len(lost), "; ".join(lost[:2]), third)
    )
    sys.exit(1)
print("right: the nodes that were never apart stayed together")
