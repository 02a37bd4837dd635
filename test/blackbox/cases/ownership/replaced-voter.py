#!/usr/bin/env python3
# A user replaces the voter n1 by n4 in core_identifiers on all nodes, and reloads one daemon after the other, as
# `reread` and `doctor` ask. The network is well. The process under QUORUM must not get a second owner.
# needs: root ip
# weight: 3
import time

from _owner import edit, once_only, rule, within
from partition_harness import Net, pulse

C = Net(
    nodes=("n1", "n2", "n3", "n4"),
    programs=pulse("db"),
    rules=rule("n3,n2"),
    options={"core_identifiers": "n1,n2,n3"},
    start=False,
)
for node in C:  # n1 is first, so it leads the voters
    node.start()
    time.sleep(0.7 if node.nick == "n1" else 0)
C.wait_operation()
C.wait_run("db", ["n3"])
for node in C:
    edit(node, "core_identifiers = n1,n2,n3", "core_identifiers = n2,n3,n4")
edit(C["n2"], "autostart=false", "autostart=true")  # the default; such a start "is refused, and names the owner"
for nick in "n4", "n2":
    C[nick].ctl("reload")
    time.sleep(3)
within(15, lambda: C.twice("db"))
once_only(C, "the replacement of one voter")
