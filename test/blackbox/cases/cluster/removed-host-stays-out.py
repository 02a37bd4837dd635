#!/usr/bin/env -S python3 -B
"""A host that was removed while it was off or cut off erases its secrets, and stays out until it joins again."""

from pathlib import Path

from hosts import Host, cluster, cut, heal, need, right, wait, whole, wrong
from probes import app, live

a, b, c = cluster()


def runs_on(*hosts: Host) -> bool:
    return sorted(probe.host for probe in live("web")) == [host.name for host in hosts]


def has_secret() -> bool:
    return "TOKEN" in Path(c.state, "replicas.json").read_text()


def remove_absent_host() -> None:
    need(whole(a, b), "the others do not continue without n3")
    wait(lambda: a.ctl("remove-node n3").status == 0, "the removal of n3")


def expect_out() -> None:
    wait(lambda: "was removed from its cluster" in c.ctl("doctor").text, "n3 to learn of its removal")
    wait(lambda: not has_secret(), "n3 to erase the secret")
    wait(lambda: runs_on(a, b), "the replicas to run on n1 and n2 only")
    wait(lambda: "n3" not in a.must("instance_status") + b.must("instance_status"), "the others to forget n3")


def take_back() -> None:
    c.join(a.token()).checked("join on the removed host")
    wait(has_secret, "n3 to get the secret again")
    need(whole(a, b, c), "n3 does not return")
    wait(lambda: runs_on(a, b, c), "a replica on each host")
    wait(lambda: "was removed" not in a.ctl("doctor --nodes all").text, "all nodes to know of the return")


a.must("secret set shop TOKEN", stdin="tiger")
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
take_back()

cut(c)
remove_absent_host()
heal(c)
expect_out()
if (refusal := c.ctl("undrain n3")).status == 0 or "supvisors join" not in refusal.text:
    wrong(f"undrain on the removed host says: {refusal.text}")
take_back()
right("a removed host stays out until a user takes it back")
