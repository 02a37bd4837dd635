"""Machines on a switch, with cut links and power cuts. Each machine is a network namespace.

This module knows nothing about the product. It needs root and iproute2.
"""

import contextlib
import ctypes
import os
import signal
import subprocess
import time
import uuid
from collections.abc import Iterable, Iterator

from waiting import PATIENCE, SLOW, Timeout

CLONE_NEWNET = 0x40000000

# The guard reads names of namespaces until its input ends, which also happens when the test is killed. It then
# removes the namespaces with their processes, and the folder $1 if there is one.
GUARD = """trap '' INT TERM HUP
for space in $(cat); do
    while pids=$(ip netns pids "$space") && [ "$pids" ]; do kill -9 $pids; sleep 0.05; done
    ip netns del "$space"
done 2>/dev/null
[ -z "$1" ] || rm -rf "$1"
"""

_libc = ctypes.CDLL(None, use_errno=True)


def ip(*args: str, batch: str | None = None) -> str:
    """Runs ip(8) with batch as its input, and returns its output."""
    done = subprocess.run(["ip", *args], input=batch, capture_output=True, text=True)
    if done.returncode:
        raise OSError(f"ip {' '.join(args)}: {done.stderr.strip()}")
    return done.stdout


def configure(space: str, *commands: str) -> None:
    """Runs commands of ip(8) in a namespace."""
    ip("-n", space, "-batch", "-", batch="".join(command + "\n" for command in commands))


@contextlib.contextmanager
def inside(space: str) -> Iterator[None]:
    """Moves this thread into a namespace. The sockets and processes that it creates stay there."""

    def enter(fd: int) -> None:
        if _libc.setns(fd, CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), "setns")

    with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{space}") as there:
        enter(there.fileno())
        try:
            yield
        finally:
            enter(home.fileno())


def send(number: int, pids: Iterable[int]) -> None:
    """Sends a signal to those of the processes that still exist."""
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Machine:
    """A namespace whose eth0 leads to the port of the switch that has the machine's name. Switch.add creates it."""

    def __init__(self, name: str, address: str, space: str, switch_space: str) -> None:
        self.name, self.address, self.space = name, address, space
        self._switch_space = switch_space

    def pids(self) -> list[int]:
        """Returns all processes on the machine, including those that have left their parent or session."""
        return [pid for pid in map(int, ip("netns", "pids", self.space).split()) if pid != os.getpid()]

    def kill_all(self) -> None:
        """Kills all processes. They are stopped first, so that none reacts to the death of another."""
        deadline = time.monotonic() + PATIENCE * SLOW
        while pids := self.pids():
            if time.monotonic() > deadline:
                raise Timeout(f"processes {pids} on {self.name} have survived SIGKILL")
            send(signal.SIGSTOP, pids)
            send(signal.SIGKILL, pids)
            time.sleep(0.01)

    def power_off(self) -> None:
        """Drops the processes and addresses. The link goes down first, so peers do not see connections close."""
        configure(self._switch_space, f"link set {self.name} down")
        self.kill_all()
        configure(self.space, "addr flush dev eth0 scope global")

    def power_on(self) -> None:
        self.plug_in()

    def unplug(self) -> None:
        """Takes the link down and removes the address, as a network manager does with an address from DHCP."""
        configure(self._switch_space, f"link set {self.name} down")
        configure(self.space, "addr flush dev eth0 scope global")

    def plug_in(self) -> None:
        """Brings the link up, with the value that self.address has now."""
        configure(self.space, f"addr replace {self.address}/24 dev eth0", "link set eth0 up")
        configure(self._switch_space, f"link set {self.name} up")

    def add_docker_bridge(self) -> None:
        """Adds a bridge that leads nowhere. As with Docker, it has the same address on every machine."""
        configure(self.space, "link add docker0 up type bridge", "addr add 172.17.0.1/16 dev docker0")

    def silence(self, *others: "Machine") -> None:
        """Drops what this machine sends to the others. What they send still arrives."""
        for other in others:
            configure(self.space, f"neigh replace {other.address} lladdr 02:00:00:00:00:01 dev eth0 nud permanent")


class Switch:
    """A namespace with the bridge b0, which connects all machines, and spare bridges from b1 on for partitions.

    When it is closed or this process ends, its machines are removed, and then the folder if one is given.
    """

    def __init__(self, folder: str = "") -> None:
        self.machines: list[Machine] = []
        self._guard = subprocess.Popen(
            ["sh", "-c", GUARD, "sh", folder], stdin=subprocess.PIPE, text=True, start_new_session=True
        )
        try:
            self.space = self._add_space("switch")
            configure(self.space, "link add b0 up type bridge")
        except OSError:
            self.close()
            raise

    def _add_space(self, name: str) -> str:
        space = f"{name}-{uuid.uuid4().hex[:12]}"
        print(space, file=self._guard.stdin, flush=True)
        ip("netns", "add", space)
        configure(space, "link set lo up")
        return space

    def add(self, name: str, address: str) -> Machine:
        """Connects a new machine with an IPv4 address in a /24 network."""
        machine = Machine(name, address, self._add_space(name), self.space)
        self.machines.append(machine)
        configure(
            self.space,
            f"link add b{len(self.machines)} up type bridge",
            f"link add {name} master b0 type veth peer name eth0 netns {machine.space}",
        )
        machine.power_on()
        return machine

    def connect(self, bridge: int, names: Iterable[str]) -> None:
        """Moves machines to a bridge. They reach only the machines on that bridge, but their links stay up."""
        configure(self.space, *(f"link set {name} master b{bridge}" for name in names))

    def partition(self, *groups: Iterable[str]) -> None:
        """Gives each group of names a bridge of its own. All other machines are on b0."""
        bridges = {name: number for number, group in enumerate(groups, 1) for name in group}
        configure(self.space, *(f"link set {m.name} master b{bridges.get(m.name, 0)}" for m in self.machines))

    def heal(self) -> None:
        """Ends all partitions, and undoes Machine.silence."""
        for machine in self.machines:
            configure(machine.space, "neigh flush nud permanent dev eth0")
        self.partition()

    def close(self) -> None:
        if self._guard.returncode is None:
            self._guard.communicate()
