#!/usr/bin/env python3
# A copy of n2's disk boots under another host name and without a link, and runs the replicas as any side of a split
# does. Once it is connected, its certificate shows that it is a clone, and it should stop them.
# needs: root ip unshare setpriv
# weight: 4

from hosts import Host, cluster, cut, heal, right, sh, soon, wait, wrong
from probes import app, live, picture, runs
from waiting import PATIENCE

n1, n2 = cluster(2)
n1.roll_out(app("v1", "[program:web]\ncommand=./probe\nreplicas=2\n"))
wait(lambda: runs("web", 2), "the replicas")
clone = Host(4)
sh(f"""rm -rf {clone.disk}/lib {clone.disk}/srv; cp -a {n2.disk}/lib {n2.disk}/srv {clone.disk}/
    rm -f {clone.state}/children""")
cut(clone)
clone.boot()


def runs_on_clone() -> bool:
    return any(probe.host == clone.name for probe in live())


wait(runs_on_clone, "the replicas of the lone clone")
heal(clone)
if not soon(PATIENCE, lambda: runs("web", 2) and not runs_on_clone()):
    wrong(f"after the clone was connected, {picture()} run")
wait(lambda: "is a copy of n2" in clone.ctl("doctor").text, "doctor on the clone")
right("the clone has stopped its replicas")
