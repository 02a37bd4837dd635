#!/usr/bin/env python3
# A network manager removes the address of a running program, as systemd-networkd and NetworkManager do when they
# restart. The address must come back on the same node.
# CONTROL=1 leaves the trigger out.
# needs: root ip
import os
import time

from _owner import end, holders, rule, within
from harness import PATIENCE
from partition_harness import Net, ip, pulse

CONTROL = bool(os.environ.get("CONTROL"))


C = Net(programs=pulse("db", address="10.77.0.50/24"), rules=rule())
C.wait_run("db", ["n2"])
time.sleep(2)
if not CONTROL:
    ip("-n", C["n2"].space, "addr", "del", "10.77.0.50/24", "dev", "eth0")
good = within(PATIENCE, lambda: holders(C, "10.77.0.50") == ["n2"])
end(good, "the address is on %s; doctor: %s" % (holders(C, "10.77.0.50") or "no node", C["n2"].ctl("doctor")[1]))
