#!/usr/bin/env -S python3 -B
"""A host that was removed while it was off or cut off stays out of the cluster, until join or undrain on it."""

from hosts import Host, cluster, cut, heal, need, right, wait, whole
from probes import app, live

a, b, c = cluster()


def runs_on(*hosts: Host) -> bool:
    return sorted(probe.host for probe in live("web")) == [host.name for host in hosts]


def remove_absent_host() -> None:
    need(whole(a, b), "the others do not continue without n3")
    wait(lambda: a.ctl("remove-node n3").status == 0, "the removal of n3")


def expect_out() -> None:
    wait(lambda: "undrain n3 on this host" in c.ctl("doctor").text, "n3 to say how it can return")
    wait(lambda: runs_on(a, b), "the replicas to run on n1 and n2 only")
    wait(lambda: "n3" not in a.must("instance_status") + b.must("instance_status"), "the others to forget n3")


def expect_back() -> None:
    need(whole(a, b, c), "n3 does not return")
    wait(lambda: runs_on(a, b, c), "a replica on each host")
    wait(lambda: "was removed" not in a.ctl("doctor --nodes all").text, "all nodes to know of the return")


a.must(app("v1", "[program:web]\ncommand=./probe\nreplicas=all\n"))
c.off()
remove_absent_host()
c.boot()
expect_out()
for host in (a, b, c):
    host.off()
for host in (c, b, a):
    host.boot()
expect_out()
c.join(a.token()).checked("join on the removed host")
expect_back()

cut(c)
remove_absent_host()
heal(c)
expect_out()
a.must("rotate-secret")
c.must("undrain n3")
expect_back()
right("a removed host stays out until a user takes it back")
