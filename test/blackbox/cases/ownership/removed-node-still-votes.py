#!/usr/bin/env python3
# Four nodes with certificates. A user takes n1 out for good with remove-node. Three nodes are left, so the loss of one
# more must not stop the process.
# needs: root ip
# weight: 3
import time

from _owner import end, identity, join, rule, within
from harness import PATIENCE

C = identity(("n1", "n2", "n3", "n4"), rule("n3,n4"))
join(C)
n3 = C["n3"]
C.running("db") or n3.ctl("start", "db")
C.wait_run("db")
said = n3.ctl("remove-node", "n1")[1]
C["n1"].stop()
time.sleep(6)
said += n3.ctl("doctor")[1]
if "n1: removed" not in said:
    end(False, "remove-node and doctor say: " + said)
C["n2"].kill()
time.sleep(8)
end(
    within(PATIENCE, lambda: C.running("db")),
    "two of three nodes are up, db runs %d times; the voters are %s; the user was told: %s"
    % (len(C.running("db")), n3.ops("voters")["voters"], said),
)
