#!/usr/bin/env python3
"""Measures how the cost of a secured cluster grows with its nodes: at rest, for a deploy, and for the loss of a node.

    SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl test/bench/bench_nodes.py 3 30 100

One cluster grows through the sizes by `cluster init` and `join`. If the time gets short, it is measured at the size
that it has reached. If it fails, the script prints what it has, names the largest size that ran, and exits with 1.
The figures are sums over all nodes. Those of a deploy and of a loss do not include the cost at rest.

It needs root and iproute2. Everything runs in namespaces that end with the script. The files go to $TMPDIR.
"""

import argparse
import contextlib
import json
import os
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bench_deploy import Figures, Host, extract, isolate, run, wait_until
from machine import private_mib, profile, received_bytes

MAX_NODES = 100
JOINS_AT_ONCE = 5
# The time at rest is a multiple of the period of the nodes' ticks.
REST_SECONDS = 10
# After a command has ended, the nodes get this long to finish their work.
SETTLE_SECONDS = 3
# The cluster stops growing when only this much time is left to measure it.
MEASURE_SECONDS = 90
APP_FILE = "[app:shop]\nuser=nobody\nsoak=0\n[program:web]\ncommand=sleep 100000\nreplicas={}\nstartsecs=0\n"
SECONDS, CPU, TRAFFIC, CONNECTIONS = "seconds", "CPU s", "kB", "new connections"


class Node(Host):
    """A host with the counters of its daemon."""

    def must_ctl(self, *words: object) -> str:
        return run(os.environ["SUPERVISORCTL"], "-c", self.config, *words)

    def kill(self) -> None:
        """Kills the daemon and then its programs, as the crash of a host would."""
        self.daemon.kill()
        self.daemon.wait()
        for pid in run("ip", "netns", "pids", self.name).split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)

    def sees(self, count: int) -> bool:
        """Reports whether the node is in operation with that many nodes."""
        return self.ctl("instance_status").count(" RUNNING ") == count and "OPERATION" in self.ctl("sstate")

    def proc(self, name: str) -> str:
        if self.daemon.poll() is not None:
            sys.exit(f"the daemon of {self.name} has ended with {self.daemon.returncode}")
        return Path(f"/proc/{self.daemon.pid}/{name}").read_text()

    def counters(self) -> Figures:
        threads = os.listdir(f"/proc/{self.daemon.pid}/task")
        return {
            CPU: sum(int(self.proc(f"task/{thread}/schedstat").split()[0]) for thread in threads) / 1e9,
            TRAFFIC: received_bytes(self.daemon.pid, "eth0") / 1e3,
            CONNECTIONS: int(extract(r"Tcp:(?: -?\d+){5} (\d+)", self.proc("net/snmp"))),  # PassiveOpens
        }


def totals(nodes: list[Node]) -> Figures:
    counters = [node.counters() for node in nodes]
    sums = {name: sum(counter[name] for counter in counters) for name in (CPU, TRAFFIC, CONNECTIONS)}
    return {SECONDS: time.monotonic(), **sums}


def count_replicas() -> int:
    count = 0
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            count += path.read_bytes().endswith(b"sleep\x00100000\x00")
    return count


class Bench:
    """A growing cluster and its figures."""

    def __init__(self, root: Path, replicas: int, profiles: Path | None):
        self.root, self.replicas, self.profiles = root, replicas, profiles
        self.nodes: list[Node] = []
        self.table: dict[int, Figures] = {}
        self.largest_formed = self.largest_measured = 0

    def add_nodes(self, count: int, *enrolment: str) -> None:
        first = len(self.nodes) + 1
        newcomers = [Node(self.root, number) for number in range(first, first + count)]
        for node in newcomers:
            node.enrol(*enrolment)
        for node in newcomers:
            node.start()
            self.nodes.append(node)

    def await_nodes(self) -> None:
        size = len(self.nodes)
        wait_until(f"{size} nodes are in operation", lambda: self.nodes[0].sees(size) and self.nodes[-1].sees(size))
        self.largest_formed = size

    def grow(self, size: int) -> None:
        """Starts the lost node again, and adds nodes until there are enough or the time gets short."""
        if self.nodes:
            self.nodes[0].start()
        else:
            self.add_nodes(1, "cluster", "init")
        self.await_nodes()
        token = extract(r"(svj_\S+)", self.nodes[0].must_ctl("join-token", "--uses", size))
        before = totals(self.nodes)
        with self.profile(f"{size}-growth"):
            while len(self.nodes) < size and not is_time_short():
                self.add_nodes(min(JOINS_AT_ONCE, size - len(self.nodes)), "join", token)
                self.await_nodes()
                print(f"{len(self.nodes)} nodes are in operation", file=sys.stderr)
        if len(self.nodes) == self.largest_measured:
            sys.exit("no time is left for more nodes")
        self.record("growth to this size", {name: value - before[name] for name, value in totals(self.nodes).items()})

    def deploy(self) -> None:
        app = self.root / "app"
        app.mkdir(exist_ok=True)
        (app / "supvisors.conf").write_text(APP_FILE.format(self.replicas or len(self.nodes)))
        (app / "version").write_text(str(time.time()))
        self.nodes[0].must_ctl("deploy", app)

    def lose_first_node(self) -> None:
        self.nodes[0].kill()
        size = len(self.nodes)
        wait_until("the others are in operation", lambda: self.nodes[-1].sees(size - 1))
        wait_until("all replicas run", lambda: count_replicas() == (self.replicas or size))

    def measure(self) -> None:
        self.deploy()  # New nodes catch up first, and take no task in their first seconds.
        time.sleep(SETTLE_SECONDS)
        rest = self.cost("rest", self.nodes, lambda: time.sleep(REST_SECONDS - SETTLE_SECONDS), {})
        elapsed = rest.pop(SECONDS) + SETTLE_SECONDS
        rates = {name: value / elapsed for name, value in rest.items()}
        self.record("a second at rest", rates)
        self.record("a deploy", self.cost("deploy", self.nodes, self.deploy, rates))
        memory = max(private_mib(node.daemon.pid) for node in self.nodes)
        descriptors = max(len(os.listdir(f"/proc/{node.daemon.pid}/fd")) for node in self.nodes)
        self.record("the largest node", {"private MiB": memory, "descriptors": descriptors})
        self.record("loss of a node", self.cost("loss", self.nodes[1:], self.lose_first_node, rates))
        self.largest_measured = len(self.nodes)

    def cost(self, title: str, nodes: list[Node], action: Callable[[], None], rest: Figures) -> Figures:
        """Returns how long an action takes, and what it costs some nodes beyond their share of the rates at rest."""
        with self.profile(f"{len(self.nodes)}-{title}"):
            before = totals(nodes)
            action()
            time.sleep(SETTLE_SECONDS)
            used = {name: value - before[name] for name, value in totals(nodes).items()}
        for name, rate in rest.items():
            used[name] = max(0, used[name] - rate * used[SECONDS] * len(nodes) / len(self.nodes))
        used[SECONDS] -= SETTLE_SECONDS
        return used

    def profile(self, title: str) -> contextlib.AbstractContextManager[None]:
        """Saves a CPU profile of the daemons and of what this script starts, if that was requested."""
        pids = ",".join(map(str, [os.getpid(), *(node.daemon.pid for node in self.nodes)]))
        return profile(self.profiles, f"{title}.data", "-F", "499", "-p", pids)

    def record(self, title: str, figures: Figures) -> None:
        column = self.table.setdefault(len(self.nodes), {})
        column.update({f"{title}: {name}": value for name, value in figures.items()})

    def report(self) -> None:
        print(f"{'nodes':40}", *(f"{size:12}" for size in self.table))
        for row in next(iter(self.table.values()), {}):
            print(f"{row:40}", *(f"{column[row]:12.3f}" for column in self.table.values() if row in column))
        print(
            f"Largest cluster in operation: {self.largest_formed}. Largest with all figures: {self.largest_measured}."
        )

    def close(self) -> None:
        for node in self.nodes:
            node.daemon.kill()
        for node in self.nodes:
            node.daemon.wait()


def is_time_short() -> bool:
    return signal.getitimer(signal.ITIMER_REAL)[0] < MEASURE_SECONDS


def stop(number: int, _frame: object) -> None:
    sys.exit("the time is over" if number == signal.SIGALRM else "interrupted")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sizes", type=int, nargs="*", default=[3, 30], help="numbers of nodes (default: 3 30)")
    parser.add_argument("--replicas", type=int, default=3, help="replicas, or 0 for one on each node (default: 3)")
    parser.add_argument("--seconds", type=int, default=350, help="limit for the whole run (default: 350)")
    parser.add_argument("--profile", type=Path, help="save a CPU profile of each phase in this folder; needs perf")
    parser.add_argument("--json", type=Path, help="save the figures in this file")
    arguments = parser.parse_args()
    if not all(3 <= size <= MAX_NODES for size in arguments.sizes):
        parser.error(f"a size must be between 3 and {MAX_NODES}")
    if arguments.seconds <= MEASURE_SECONDS:
        parser.error(f"--seconds must be more than {MEASURE_SECONDS}")
    if os.getuid() or not shutil.which("ip") or arguments.profile and not shutil.which("perf"):
        parser.error("it needs root and iproute2, and perf for --profile")
    isolate()
    for number in signal.SIGALRM, signal.SIGINT, signal.SIGTERM:
        signal.signal(number, stop)
    signal.alarm(arguments.seconds)
    with tempfile.TemporaryDirectory(prefix="nodes-") as name:
        Path(name).chmod(0o755)
        bench = Bench(Path(name), arguments.replicas, arguments.profile)
        try:
            for size in sorted(set(arguments.sizes)):
                bench.grow(size)
                bench.measure()
        finally:
            signal.alarm(0)
            bench.close()
            bench.report()
            if arguments.json:
                arguments.json.write_text(json.dumps(bench.table, indent=1))


if __name__ == "__main__":
    main()
