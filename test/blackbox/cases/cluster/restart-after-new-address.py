#!/usr/bin/env python3
# A host gets a new IP address, and its node follows. Later its daemon is killed and started again at once, as Docker
# and runit do. The node should return, and never take its own predecessor for a clone.
# needs: root ip unshare setpriv
# weight: 2

from hosts import SUBNET, cluster, need, publish_names, right, wait, whole, wrong

hosts = n1, n2, _ = cluster()
n2.machine.unplug()
n2.machine.address = f"{SUBNET}.102"
publish_names(*hosts)
n2.machine.plug_in()
wait(lambda: f"new={n2.machine.address}" in n2.log(), "the new address")
wait(lambda: n1.ctl("pid --nodes n2", limit=5).status == 0, "a call to the new address")
need(whole(*hosts), "the node does not follow its new address")

n2.kill()
n2.boot()
if not whole(*hosts) or "its name is in use" in n2.log():
    wrong(f"n2 has yielded to its predecessor: {n2.log()[-500:]}")
right("n2 has returned")
