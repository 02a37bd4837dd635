#!/usr/bin/env python3
# n1 and n3 are out of reach, and still run. A user takes n1 for dead, replaces it by n4 in core_identifiers where he
# can, and restarts these daemons. Only `seize` may give a second copy.
# needs: root ip
# weight: 3

from _owner import edit, once_only, rule, within
from partition_harness import Net, pulse

C = Net(
    nodes=("n1", "n2", "n3", "n4"),
    programs=pulse("db"),
    rules=rule("n3,n2"),
    options={"core_identifiers": "n1,n2,n3", "synchro_options": "TIMEOUT", "synchro_timeout": 15},
)
C.wait_run("db", ["n3"])
C.cut(["n1", "n3"])
edit(C["n2"], "autostart=false", "autostart=true")
for nick in "n2", "n4":
    edit(C[nick], "core_identifiers = n1,n2,n3", "core_identifiers = n1,n2,n4")
    C[nick].stop(5)
    C[nick].start()
within(18, lambda: C.twice("db"))
once_only(C, "the replacement of one voter in a cut")
