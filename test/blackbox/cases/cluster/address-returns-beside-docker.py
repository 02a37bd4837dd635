#!/usr/bin/env python3
# The cable of n3 is out for 3 s, and DHCP removes its address for that time. Only Docker's bridge remains. With its old
# address back, n3 should be a member. CONTROL=1 leaves the cable in.
# needs: root ip unshare setpriv
# weight: 4
import time

from hosts import CONTROL, cluster, right, soon, whole, wrong

hosts = n1, _, n3 = cluster()
n3.machine.add_docker_bridge()
if not CONTROL:
    n3.machine.unplug()
    time.sleep(3)
    n3.machine.plug_in()

# Old connections hide a wrong address: the others would lose n3 only 20 s later.
soon(25, lambda: not n1.sees(3), 1)
if not whole(*hosts):
    wrong(f"n3 has its address again, but n1 says: {n1.ctl('nodes').text}")
right("n3 is a member, as all nodes see it")
