"""The faults. Each is a context manager that keeps up its fault during the block, and then repairs it.

While one link is cut, the invariant "health" of visitors.py holds, and this one:

    orderly    No command leaves a replica stopped that should run.

While a link is slow, this one holds:

    calm       No node counts another as lost.
"""

import contextlib
import signal
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from clock import can_set_clock, set_clock
from commands import live_shop
from versions import LEDGER_DOMAIN, SHOP_DOMAIN
from violation import Violation, expect, insist
from visitors import check_health
from world import World

from hosts import Host, cut, heal, need, say, sh, soon, switch, whole
from probes import crash, flag, live, picture
from slow_links import DEAF, Link, Wire
from waiting import PATIENCE

FLAPPING_PERIOD = 600  # docs/reference/doctor-checks.md promises that doctor reports repeated restarts for so long.

SLOW_LINK = Link(round_trip_ms=600, loss_percent=1, kbit_per_second=4000, queue_ms=1500)


class Target(NamedTuple):
    """The random choices of a fault."""

    host: Host
    peer: Host  # the other end of a link
    boots: list[tuple[Host, int]] = []  # all hosts in the order of their return, with the pause after each
    clock_error: int = 4 * 3600  # the seconds by which a clock is ahead; a smaller error may pause the job


Fault = Callable[[World, Target], contextlib.AbstractContextManager[None]]


@contextlib.contextmanager
def power(world: World, target: Target) -> Iterator[None]:
    target.host.off()
    yield
    target.host.boot()


@contextlib.contextmanager
def power_all(world: World, target: Target) -> Iterator[None]:
    world.operator.touched = {host.name for host in world.hosts}
    for host in world.hosts:
        host.off()
    for host, pause in target.boots:
        host.boot()
        time.sleep(pause)
    yield


@contextlib.contextmanager
def brief_cut(world: World, target: Target) -> Iterator[None]:
    """A host is cut off, perhaps too briefly for anybody to notice."""
    cut(target.host)
    yield
    heal(target.host)


@contextlib.contextmanager
def lost_address(world: World, target: Target) -> Iterator[None]:
    """A host's cable is pulled, and DHCP removes its address. Only the address of Docker's bridge remains."""
    target.host.machine.unplug()
    time.sleep(1)  # The daemon must notice the loss, even if the round ends the fault at once.
    yield
    target.host.machine.plug_in()


@contextlib.contextmanager
def switch_reboot(world: World, target: Target) -> Iterator[None]:
    """All hosts lose their addresses until each is its own Master. DHCP then returns the addresses one by one."""
    world.operator.touched = {host.name for host in world.hosts}
    for host in world.hosts:
        host.machine.unplug()
    need(all(whole(host) for host in world.hosts), "the hosts do not continue alone")
    world.operator.sides = [[host] for host in world.hosts]
    yield
    world.operator.sides = []
    for host, pause in target.boots:
        host.machine.plug_in()
        time.sleep(pause)


@contextlib.contextmanager
def split(world: World, target: Target) -> Iterator[None]:
    """A host is cut off until each side has its own Master, and runs the web servers."""
    sides = [[target.host], world.without(target.host)]
    with brief_cut(world, target):
        need(all(whole(*side) for side in sides), "the sides do not elect their Masters")
        expect(lambda: all(web_replicas(side) for side in sides), "recovered: a side of the split runs no web server")
        world.operator.sides = sides
        yield
        world.operator.sides = []


@contextlib.contextmanager
def sick_split(world: World, target: Target) -> Iterator[None]:
    """The web servers of a cut-off host fail all requests, as if their connections to a database had died."""
    host = next((each for each in [target.host, *world.hosts] if web_replicas([each])), target.host)
    world.operator.touched.add(host.name)
    with split(world, target._replace(host=host)):
        yield
        # Only replicas with a successor fall sick, so that the healing always has a copy that serves.
        successors = {(probe.name, probe.code) for probe in live("web") if probe.host != host.name}
        sick = [probe for probe in live("web") if probe.host == host.name and (probe.name, probe.code) in successors]
        for probe in sick:
            flag(f"sick-{probe.pid}")
        say(f"  sick on {host}: {[probe.name for probe in sick]}")
        expect(
            lambda: all(is_unhealthy(host, probe.pid) for probe in sick if probe in live("web")),
            f"honest: {host} does not notice its sick replicas",
        )


def web_replicas(hosts: list[Host]) -> set[str]:
    """Returns the names of the web servers that run on these hosts."""
    return {probe.name for probe in live("web") if any(probe.host == host.name for host in hosts)}


def is_unhealthy(host: Host, pid: int) -> bool:
    programs = host.apps().get("shop", {}).get("programs", [])
    return any(
        each["pid"] == pid and "unhealthy" in each["reason"] for program in programs for each in program["replicas"]
    )


@contextlib.contextmanager
def one_way_link(world: World, target: Target) -> Iterator[None]:
    """What one host sends to another is lost. The third host reaches both."""
    world.operator.touched.add(target.peer.name)
    target.host.machine.silence(target.peer.machine)
    yield
    insist(lambda: check_orderly(world))
    for domain in [SHOP_DOMAIN, LEDGER_DOMAIN] if world.ledger else [SHOP_DOMAIN]:
        insist(lambda: check_health(world.hosts, domain))
    switch.heal()


@contextlib.contextmanager
def link(world: World, target: Target) -> Iterator[None]:
    """Two hosts lose each other. The third reaches both."""
    target.peer.machine.silence(target.host.machine)
    with one_way_link(world, target):
        yield


@contextlib.contextmanager
def slow_link(world: World, target: Target) -> Iterator[None]:
    """A host is behind a satellite link."""
    log_sizes = {host: len(host.log()) for host in world.hosts}
    with contextlib.closing(Wire(switch, target.host.machine, SLOW_LINK)):
        yield
    for host, size in log_sizes.items():
        if "node left" in host.log()[size:]:
            raise Violation(f"calm: {host} has lost a node")


@contextlib.contextmanager
def deaf(world: World, target: Target) -> Iterator[None]:
    """A host hears nobody, although the others hear it. They must go on without it.

    Unlike one_way_link, this fault lets acknowledgements pass, so the connections of one direction keep working.
    """
    others = world.without(target.host)
    with contextlib.closing(Wire(switch, target.host.machine, DEAF)):
        yield
        expect(lambda: all(host.sees(len(others)) for host in others), f"recovered: {others} wait for the deaf host")
        expect(lambda: web_replicas(others), f"recovered: {others} run no web server")


def check_orderly(world: World) -> None:
    running = {probe.name for probe in live_shop()}
    counts = world.expected.possible["count"]
    has_web = any(all(f"web_{i}" in running for i in range(count)) for count in range(1, 6) if count in counts)
    has_worker = "worker_0" in running or 0 in world.expected.possible["worker"]
    if not has_web or not has_worker or len(live("agent")) < len(world.hosts):
        raise Violation(f"orderly: only {picture()} run")


@contextlib.contextmanager
def kill(world: World, target: Target) -> Iterator[None]:
    target.host.kill()
    yield
    target.host.boot()


@contextlib.contextmanager
def freeze(world: World, target: Target) -> Iterator[None]:
    target.host.daemon.send_signal(signal.SIGSTOP)
    yield
    target.host.daemon.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def shutdown(world: World, target: Target) -> Iterator[None]:
    target.host.shutdown()
    yield
    target.host.boot()


@contextlib.contextmanager
def full_disk(world: World, target: Target) -> Iterator[None]:
    target.host.fill()
    yield
    target.host.free()


@contextlib.contextmanager
def drain(world: World, target: Target) -> Iterator[None]:
    target.host.ctl(f"drain {target.host} --no-wait")
    yield
    target.host.ctl(f"undrain {target.host}")


@contextlib.contextmanager
def upgrade(world: World, target: Target) -> Iterator[None]:
    target.host.ctl("upgrade")
    yield


@contextlib.contextmanager
def wrong_clock(world: World, target: Target) -> Iterator[None]:
    if not can_set_clock(target.host):
        say("  skipped: this binary reads its clock in an unknown way")
        yield
        return
    world.expected.was_clock_wrong = True
    set_clock(target.host, target.clock_error)
    yield
    set_clock(target.host, 0)


@contextlib.contextmanager
def reinstall(world: World, target: Target) -> Iterator[None]:
    """A host loses its disk, and joins again. The founder is restored instead, because only it can admit a host."""
    host = target.host
    if host is world.founder:
        with restore(world, target):
            yield
        return
    host.off()
    world.visitors.newcomers.add(host)
    yield
    host.install()
    host.boot()
    need(soon(PATIENCE, lambda: host.join(world.founder.token()).status == 0, 3), f"{host} cannot rejoin")
    host.must(f"backup {host}.tgz")


@contextlib.contextmanager
def restore(world: World, target: Target) -> Iterator[None]:
    """A host loses its state and the shop's files, and is restored from an old backup. The ledger's data survives."""
    host = target.host
    host.off()
    world.visitors.newcomers.add(host)
    yield
    sh(f"rm -rf {host.state} {host.disk}/srv/shop")
    host.tool(f"restore {host}.tgz").checked(f"restore on {host}")
    host.boot()


@contextlib.contextmanager
def database(world: World, target: Target) -> Iterator[None]:
    """All programs crash, and none can start for 30 s."""
    world.operator.touched = {host.name for host in world.hosts}
    flag("down")
    crash()
    time.sleep(30)
    yield
    flag("down", False)
    world.expected.flaps_until = time.monotonic() + FLAPPING_PERIOD


FAULTS: dict[str, Fault] = {
    "power": power,
    "power all": power_all,
    "cut": brief_cut,
    "address": lost_address,
    "switch reboot": switch_reboot,
    "split": split,
    "sick split": sick_split,
    "link": link,
    "one-way link": one_way_link,
    "slow link": slow_link,
    "deaf": deaf,
    "kill": kill,
    "freeze": freeze,
    "shutdown": shutdown,
    "full": full_disk,
    "drain": drain,
    "upgrade": upgrade,
    "clock": wrong_clock,
    "reinstall": reinstall,
    "restore": restore,
    "database": database,
}
