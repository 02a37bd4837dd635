#!/usr/bin/env python3
# A user saves the first node right after `cluster init`, adds two nodes, and later restores that backup on a host whose
# network is not up yet.
# needs: root ip
# weight: 5
import os
import time

from _owner import command, identity, join, once_only, rule, within

C = identity(("n1", "n2", "n3"), rule())
n1, backup = C["n1"], os.path.join(C.dir, "n1.tar.gz")
C.wait_run("db", ["n1"])
n1.ctl("backup", backup)
join(C)
n1.stop()
C.wait_run("db", ["n2", "n3"])
time.sleep(3)
command(n1, "restore", backup)
C.cut(["n1"])
n1.start()
within(16, lambda: C.twice("db"))
once_only(C, "the restore of an old backup")
