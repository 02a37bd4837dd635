#!/usr/bin/env python3
# A copy of the Master's disk boots on a fourth machine. It keeps the host name, which still resolves to the original.
# The copy should start nothing, also after its upgrade in place, and doctor should name it until it is switched off.
# needs: root ip unshare setpriv
# weight: 4

from _clone import Clone
from hosts import cluster, right, soon, wait, wrong
from probes import WEB, app, events, picture, runs

n1, n2, _ = cluster()
n2.roll_out(app("v1", WEB + "max_per_node=1\n"))
wait(lambda: runs("web", 3), "the replicas")
clone = Clone(n1, knows_own_address=False).boot()

wait(lambda: f"the host at {clone.machine.address} is excluded as a clone" in n2.ctl("doctor").text, "doctor on n2")
clone.must("upgrade")
# A node that hears no peer starts the replicas after ten seconds.
if soon(13, lambda: any(event.host == clone.name for event in events("begin"))):
    wrong(f"the clone has started a replica: {picture()}")
said = clone.ctl("doctor").text
if f"its own address is {clone.machine.address}" not in said or "start_process" in said:
    wrong(f"doctor says on the clone: {said}")

clone.off()
wait(lambda: n2.ctl("doctor").status == 0, "the end of the problem")
right("the clone has started nothing, and doctor has named it while it ran")
