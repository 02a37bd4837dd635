#!/usr/bin/env -S python3 -B
"""drain should warn once, and continue, if and only if a reboot would leave an exclusive program without a majority."""
# weight: 2

from pathlib import Path

from hosts import Host, cluster, need, right, wait, whole, wrong


def check_drain(nodes: str, warnings: int, situation: str) -> None:
    text = a.must(f"drain {nodes}")
    if text.count("without a majority") != warnings:
        wrong(f"{situation}, drain {nodes} says: {text}")
    a.must(f"undrain {nodes}")


a, b = cluster(2)
check_drain("n2", 0, "without an exclusive program")

for host in a, b:
    Path(host.disk, "lib/etc/conf.d/db.conf").write_text(
        "[program:db]\ncommand=sleep 1000\nstartsecs=0\nreplicas=1\nexclusive=true\n"
    )
    host.must("update")
wait(lambda: "RUNNING" in a.ctl("status --nodes all").text, "the exclusive program to run")
check_drain("n2", 1, "with two hosts")
check_drain("n1", 1, "with two hosts")

c = Host(3).boot()
c.join(a.token()).checked("join")
need(whole(a, b, c), "n3 does not join")
wait(lambda: "majority" not in a.ctl("doctor").text, "n3 to become a voter")
check_drain("n2", 0, "with three hosts")
check_drain("n2 n3", 1, "with three hosts")
right("drain warns only if the majority is at stake")
