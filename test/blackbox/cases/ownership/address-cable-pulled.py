#!/usr/bin/env python3
# The nodes talk on eth0 and serve on eth1. The cable of eth1 of the owner is pulled. The program must move.
# CONTROL=1 leaves the trigger out.
# needs: root ip
import os
import time

from _owner import end, holders, rule, within
from harness import PATIENCE
from partition_harness import Net, ip, pulse

CONTROL = bool(os.environ.get("CONTROL"))


C = Net(programs=pulse("db", address="10.88.0.50/24"), rules=rule(), start=False)
for i, n in enumerate(C):
    ip(
        "-n",
        C.hub,
        "-batch",
        "-",
        batch="link add f%d type veth peer name eth1 netns %s\nlink set f%d master b3 up\n" % (i, n.space, i),
    )
    ip("-n", n.space, "-batch", "-", batch="addr add 10.88.0.%d/24 dev eth1\nlink set eth1 up\n" % (i + 1))
    n.start()
C.wait_run("db", ["n2"])
time.sleep(2)
if not CONTROL:
    ip("-n", C.hub, "link", "set", "f1", "down")
good = within(PATIENCE, lambda: holders(C, "10.88.0.50") == ["n2" if CONTROL else "n3"])
end(good, "the address is on %s; doctor on n2: %s" % (holders(C, "10.88.0.50"), C["n2"].ctl("doctor")[1]))
