#!/usr/bin/env python3
# A clone of n1 boots without a link, and runs the replicas as any side of a split does. The original reloads, so that
# its daemon is the later one, and the clone is connected. The clone should stop its copies, and stay out when the
# original's daemon crashes and is started again.
# needs: root ip unshare setpriv
# weight: 5

from _clone import Clone
from hosts import cluster, cut, heal, need, right, soon, wait, whole, wrong
from probes import app, live, picture, runs
from waiting import PATIENCE

hosts = n1, n2 = cluster(2)
n2.roll_out(app("v1", "[program:web]\ncommand=./probe\nreplicas=2\n"))
wait(lambda: runs("web", 2), "the replicas")
clone = Clone(n1, knows_own_address=True)
cut(clone)
clone.boot()
n1.must("reload")


def runs_on_clone() -> bool:
    return any(probe.host == clone.name for probe in live())


wait(runs_on_clone, "the replicas of the lone clone")
need(whole(*hosts), "the original does not return from its reload")
heal(clone)
if not soon(PATIENCE, lambda: runs("web", 2) and not runs_on_clone()):
    wrong(f"after the clone was connected, {picture()} run")

n1.kill()
n1.boot()
if soon(13, lambda: "takes part again" in clone.log()) or not whole(*hosts):
    wrong(f"the clone has replaced its original, and {picture()} run")
right("the clone has stopped its copies, and stays out")
