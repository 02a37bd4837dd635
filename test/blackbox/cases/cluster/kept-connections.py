#!/usr/bin/env -S python3 -B
"""Nodes reuse their connections, and a revocation closes them without the help of the revoked node."""

import signal
from pathlib import Path

from hosts import Host, cluster, need, right, wait

CALLS = 8

a, b = cluster(2)


def count_accepted(host: Host) -> int:
    lines = Path(f"/proc/{host.daemon.pid}/net/snmp").read_text().splitlines()
    names, values = (line.split() for line in lines if line.startswith("Tcp:"))
    return int(values[names.index("PassiveOpens")])


def connections(host: Host) -> set[tuple[str, ...]]:
    """Returns the addresses of both ends of each established connection."""
    lines = host.run("ss", "-Htn", "state", "established").checked("ss").splitlines()
    return {tuple(line.split()[2:4]) for line in lines}


def calls_share_connections() -> bool:
    before = count_accepted(a)
    succeeded = all(b.ctl("history --nodes n1").status == 0 for _ in range(CALLS))
    return succeeded and count_accepted(a) - before < CALLS / 2


wait(calls_share_connections, "calls from n2 to n1 to share their connections")
b.daemon.send_signal(signal.SIGSTOP)
kept = need(connections(a), "n1 has no connections")
a.must("revoke n2")
wait(lambda: not kept & connections(a), "n1 to close its connections")
right("connections are kept until a revocation")
