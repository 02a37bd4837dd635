#!/usr/bin/env python3
# A user replaces a password and restarts the app while one host is cut off. After the network has healed, no process
# should have the old password, not even that of a program with replicas=all on that host.
# needs: root ip unshare setpriv
# weight: 3


from hosts import CONTROL, cluster, cut, heal, need, right, soon, wait, whole, wrong
from probes import WEB, app, live, runs
from waiting import PATIENCE

a, b, c = cluster()
a.must("secret set shop PASSWORD", "old")
a.must(app("v1", WEB + "[program:agent]\ncommand=./probe\nreplicas=all\n"))
if not CONTROL:
    cut(c)
    need(whole(a, b) and whole(c), "the two sides do not continue")
    wait(lambda: len(live("web")) == 6, "all replicas on both sides")
a.must("secret set shop PASSWORD", "new")
a.must("restart shop")
restarted = {probe.pid for probe in live() if probe.env["PASSWORD"] == "new"}
heal(c)
need(whole(a, b, c), "the network does not heal")


def passwords() -> list[str]:
    return [probe.env["PASSWORD"] for probe in live()]


if not soon(PATIENCE, lambda: runs("web", 3) and passwords() == ["new"] * 6):
    wrong(f"secret set and restart ended with 0, and the processes have the passwords {passwords()}")
wait(lambda: a.apps()["shop"]["state"] == "ok", "the state ok")
if not restarted <= {probe.pid for probe in live()}:
    wrong("the healing has stopped a process that was restarted already")
right("all replicas have the new password")
