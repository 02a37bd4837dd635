"""Slow, lossy and filtered links for the machines of network.py. The program in ../wire carries their packets.

This module needs root, /dev/net/tun and `make build`.
"""

import contextlib
import json
import os
import signal
import socket
import subprocess
import time
from collections.abc import Iterator
from concurrent import futures
from pathlib import Path
from typing import NamedTuple

from network import Machine, Switch, configure, inside, send
from waiting import PATIENCE, SLOW

PROGRAM = Path(__file__).resolve().parents[3] / "bin/cache/wire"


class Link(NamedTuple):
    """The connection of a machine to the switch. The defaults describe a perfect link."""

    round_trip_ms: int = 0
    loss_percent: float = 0  # in each direction
    kbit_per_second: int = 0  # in each direction; 0 means no limit
    queue_ms: int = 100  # how long a packet may wait on a full link
    blocked_port: int = 0  # a TCP port to which the machine can send nothing, as behind an outbound firewall

    def encode(self) -> str:
        channel = {
            "delay_ns": self.round_trip_ms * 1_000_000 // 2,
            "loss_percent": self.loss_percent,
            "kbit_per_second": self.kbit_per_second,
            "queue_ns": self.queue_ms * 1_000_000,
        }
        return json.dumps({"up": {**channel, "blocked_port": self.blocked_port}, "down": channel})


PERFECT = Link()
SATELLITE = Link(round_trip_ms=600, loss_percent=1)
LOSSY = Link(round_trip_ms=300, loss_percent=5)
DSL = Link(round_trip_ms=30, kbit_per_second=4000, queue_ms=1500)
# A node hears its peers over the connections that it opens to their port, so this link works in one direction only.
DEAF = Link(blocked_port=9001)


def has_tap_devices() -> bool:
    try:
        os.close(os.open("/dev/net/tun", os.O_RDWR))
    except OSError:
        return False
    return True


class Wire:
    """Carries the traffic of a machine until it is closed. Open connections survive both changes.

    The machine's port moves to a bridge of its own, which the program connects with b0. Switch.connect, partition and
    heal would move the port back, so close the wire before calling them.
    """

    def __init__(self, switch: Switch, machine: Machine, link: Link = PERFECT) -> None:
        if not PROGRAM.exists():
            raise FileNotFoundError(f"{PROGRAM} is missing: run make build")
        self._switch, self._machine, self._bridge = switch, machine, f"{machine.name}-bridge"
        near, far = f"{machine.name}-near", f"{machine.name}-far"
        # The priority keeps a busy machine from adding delays of its own.
        command = ["nice", "-n", "-10", str(PROGRAM), near, far]
        with inside(switch.space):
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.set_link(link)
        configure(
            switch.space,
            f"link add {self._bridge} up type bridge",
            f"link set {near} up txqueuelen 5000 master {self._bridge}",
            f"link set {far} up txqueuelen 5000 master b0",
            f"link set {machine.name} master {self._bridge}",
        )

    def set_link(self, link: Link) -> None:
        self._link = link
        self._send_link()

    def count_bytes(self) -> int:
        """Returns the IP bytes that the machine has sent and received through the wire."""
        return self._send_link()

    def _send_link(self) -> int:
        assert self._process.stdout
        print(self._link.encode(), file=self._process.stdin, flush=True)
        if not (confirmation := self._process.stdout.readline()):
            raise OSError(f"{PROGRAM} ended with status {self._process.wait()}")
        return int(confirmation)

    @contextlib.contextmanager
    def dropout(self) -> Iterator[None]:
        """Loses all packets during the block."""
        link = self._link
        self.set_link(Link(loss_percent=100))
        try:
            yield
        finally:
            self.set_link(link)

    @contextlib.contextmanager
    def pause(self) -> Iterator[None]:
        """Stops the machine's processes and its link during the block, as if it were a paused virtual machine."""
        pids = self._machine.pids()
        send(signal.SIGSTOP, pids)
        try:
            with self.dropout():
                yield
        finally:
            send(signal.SIGCONT, pids)

    def close(self) -> None:
        configure(self._switch.space, f"link set {self._machine.name} master b0", f"link del {self._bridge}")
        self._process.communicate()


def use_cubic(machine: Machine, subnet: str) -> None:
    """Gives new connections Debian's congestion control. CUBIC fills a link's queue, whereas BBR would spare it."""
    configure(machine.space, f"route replace {subnet} dev eth0 congctl cubic")


def upload(source: Machine, target: Machine, seconds: float) -> int:
    """Sends as much as one TCP connection carries in this time, and returns the number of bytes that arrived."""
    with inside(target.space):
        listener = socket.create_server((target.address, 0))
    with inside(source.space):
        sender = socket.create_connection(listener.getsockname(), PATIENCE * SLOW)

    def send_until_reset() -> None:
        with sender, contextlib.suppress(ConnectionError):
            while True:
                sender.sendall(bytes(1 << 16))

    received, end = 0, time.monotonic() + seconds
    with futures.ThreadPoolExecutor(1) as pool, listener, listener.accept()[0] as receiver:
        receiver.settimeout(PATIENCE * SLOW)
        sending = pool.submit(send_until_reset)
        while time.monotonic() < end:
            received += len(receiver.recv(1 << 16))
    sending.result()
    return received
