#!/usr/bin/env python3
# A user applies one set with a new program (autostart is the default) and its rule QUORUM. The program must not run on
# several nodes meanwhile.
# needs: root ip
import os
import sys
import time

from partition_harness import Net, app, prg, pulse, rules

C = Net(rules=rules(), daemon=["fleet=true"])
try:
    folder = os.path.join(C.dir, "set")
    os.mkdir(folder)
    db = prg("db", identifiers="n2,n3,n1", start_sequence=1, running_failure_strategy="RESTART_PROCESS")
    files = {
        "db.conf": pulse("db", autostart="true"),
        "db.xml": rules(app("db", [db], start_sequence=1, partition_policy="QUORUM")),
    }
    for name, text in files.items():
        with open(os.path.join(folder, name), "w") as f:
            f.write(text)
    C["n1"].ctl("apply", "--yes", "--soak", "3", folder, timeout=45)
    time.sleep(2)
    pairs = C.twice("db")
finally:
    C.close()
if pairs:
    print("wrong: db ran on %s and on %s at once" % (pairs[0][0].node, pairs[0][1].node))
    sys.exit(1)
print("right: db never ran twice")
