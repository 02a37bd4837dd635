#!/usr/bin/env python3
# An outbound firewall keeps n3 from hearing anybody, while n1 and n2 hear it and each other. They should keep their Master
# and their replicas, take over those of n3, and accept a deploy. Without the firewall, n3 should return.
# needs: root ip unshare setpriv
# weight: 6


from hosts import right, soon, wait, whole, wrong
from link_lab import Lab
from probes import app, events, live, picture, runs
from slow_links import DEAF, PERFECT
from waiting import PATIENCE

lab = Lab("join", "follower")
master = lab.find_master()
master.roll_out(app("v1"))
wait(lambda: len({probe.host for probe in live()}) == 3, "a replica on each host")


def healthy_pids(code: str) -> set[int]:
    return {probe.pid for probe in live() if probe.host != lab.remote.name and probe.code == code}


before, earlier_starts = healthy_pids("v1"), len(events("begin"))
lab.wire.set_link(DEAF)
if not soon(PATIENCE, lambda: len(healthy_pids("v1")) == 3):
    wrong(f"the healthy nodes do not run all replicas: {picture()}")
if soon(3, lambda: not before <= healthy_pids("v1")):
    wrong(f"a healthy node has stopped its replica: {picture()}")
for host in lab.others:
    if master.name not in (answer := host.must("master")):
        wrong(f"{host} follows {answer} instead of {master}")

master.roll_out(app("v2"))
if len(healthy_pids("v2")) != 3:
    wrong(f"the deploy has succeeded, but {picture()} run")
# As in a split, each side starts the replicas of the other side once.
if len(starts := [event for event in events("begin")[earlier_starts:] if event.code == "v1"]) > 3:
    wrong(f"two Masters fight: {starts}")

lab.wire.set_link(PERFECT)
if not whole(*lab.hosts) or not soon(PATIENCE, lambda: runs("web", 3, "v2")):
    wrong(f"the cluster does not heal: {picture()}")
right("the healthy nodes kept their Master and their replicas, and took a deploy")
