#!/usr/bin/env python3
# After a split, the cluster stops the surplus copy. Clients that had learnt its MAC must reach the copy that stays
# within seconds.
# CONTROL=1 leaves the trigger out.
# needs: root ip
import os
import socket
import time

from _owner import end, holders, rule, within
from harness import PATIENCE
from partition_harness import Net, inside, ip, pulse, wait_until

CONTROL = bool(os.environ.get("CONTROL"))


def client(C):
    """The switch is a client too. Like a router, it keeps what ARP has told it for some minutes."""
    ip(
        "-n", C.hub, "link", "set", "b0", "address", "02:00:00:00:00:c8"
    )  # else it follows the ports, which empties the cache
    ip("-n", C.hub, "addr", "add", "10.77.0.200/24", "dev", "b0")
    ip("-n", C.hub, "ntable", "change", "name", "arp_cache", "dev", "b0", "base_reachable", "240000")


def reaches(C, node):
    with inside(C.hub), socket.socket() as s:
        s.settimeout(0.5)
        return s.connect_ex(("10.77.0.50", node.port)) == 0


C = Net(
    programs=pulse("db", address="10.77.0.50/24"),
    rules=rule(policy="KEEP"),
    options={"conciliation_strategy": "INFANTICIDE"},
)
client(C)
C.wait_run("db", ["n2"])
time.sleep(3)
C.cut(["n2"])
second = C.wait_run("db", ["n3", "n1"])
time.sleep(2)
ip("-n", C.hub, "neigh", "flush", "dev", "b0")  # it asks anew, so its entry is fresh
assert within(PATIENCE, lambda: reaches(C, C[second.node])), "no contact in the split"
C.cut()  # it heals
wait_until(lambda: len(holders(C, "10.77.0.50")) == 1, PATIENCE, "one copy")
if CONTROL:
    ip("-n", C.hub, "neigh", "flush", "dev", "b0")
stays = C[holders(C, "10.77.0.50")[0]]
good = within(12, lambda: reaches(C, stays))
end(
    good,
    "the address stays on %s, and the client %s"
    % (stays.nick, "reaches it" if good else "still sends to the other host after 12 s"),
)
