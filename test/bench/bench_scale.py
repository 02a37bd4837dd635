#!/usr/bin/env python3
"""Measures how the cost of a classic cluster (supvisors_list and a rules file) grows with its nodes and programs.

    SUPERVISORD=bin/supvisors test/bench/bench_scale.py 10x100 30x100 100x100 10x1000

NxP is N nodes that all declare the same P programs, in applications of ten. The rules start each program once.
CPU, traffic and log lines are sums over all daemons. If a phase has not settled after PHASE_LIMIT seconds (default:
180), the script continues with the next size, and exits with 1.
PERF=DIR saves a CPU profile of each phase, and KEEP=DIR the log of the last node.

It needs root and iproute2, and runs on loopback in namespaces that end with it.
"""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import xmlrpc.client
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from machine import enter_namespaces, mount_empty, private_mib, profile, received_bytes

PHASE_LIMIT = int(os.environ.get("PHASE_LIMIT", "180"))
# After the cluster has settled, the nodes get this long to finish their work.
SETTLE_SECONDS = 2
FIRST_PORT = 20000
RULES = """<root><application pattern="app"><start_sequence>1</start_sequence>
<starting_strategy>LESS_LOADED</starting_strategy><running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
<programs><program pattern="p"><start_sequence>1</start_sequence><expected_loading>{load}</expected_loading></program>
</programs></application></root>"""


class Cluster:
    """The daemons of one size, which are numbered from 0. Node 0 becomes the Master."""

    def __init__(self, root: Path, nodes: int, programs: int):
        self.root, self.size, self.programs = root, nodes, programs
        self.daemons: dict[int, subprocess.Popen[bytes]] = {}
        # All nodes share one host, whose load may not exceed 100.
        (root / "rules.xml").write_text(RULES.format(load=int(programs <= 100)))
        members = ",".join(f"<n{n:03}>127.0.0.1:{FIRST_PORT + n}" for n in range(nodes))
        sections = "".join(
            f"[program:app{a}]\ncommand=sleep 99999\nnumprocs=10\nprocess_name=p%(process_num)d\nautostart=false\n"
            "startsecs=0\nstdout_logfile=NONE\nstderr_logfile=NONE\n"
            for a in range(programs // 10)
        )
        for n in range(nodes):
            (root / str(n)).mkdir()
            (root / str(n) / "conf").write_text(
                f"[supervisord]\nidentifier=n{n:03}\nuser=root\nlogfile=%(here)s/log\npidfile=%(here)s/pid\n"
                f"childlogdir=%(here)s\n[inet_http_server]\nport=127.0.0.1:{FIRST_PORT + n}\n"
                "[rpcinterface:supvisors]\n"
                "supervisor.rpcinterface_factory=supvisors.plugin:make_supvisors_rpcinterface\n"
                f"supvisors_list={members}\nsynchro_options=STRICT\nrules_files={root}/rules.xml\n{sections}"
            )

    def start(self, n: int) -> None:
        command = [os.environ["SUPERVISORD"], "-n", "-s", "-c", str(self.root / str(n) / "conf")]
        self.daemons[n] = subprocess.Popen(command, cwd=self.root / str(n), start_new_session=True)

    def start_all(self) -> None:
        for n in range(self.size):
            self.start(n)

    def kill(self, n: int) -> None:
        """Kills a daemon and then its programs, as the crash of a host would."""
        daemon = self.daemons.pop(n)
        children = [pid for pid, parent in sleepers() if parent == daemon.pid]
        daemon.kill()
        daemon.wait()
        for pid in children:
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)

    def close(self) -> None:
        """Kills all nodes. It freezes them first, so that none takes over the programs of another."""
        for daemon in self.daemons.values():
            daemon.send_signal(signal.SIGSTOP)
        for n in list(self.daemons):
            self.kill(n)

    def api(self, n: int) -> Any:
        return xmlrpc.client.ServerProxy(f"http://127.0.0.1:{FIRST_PORT + n}").supvisors

    def is_settled(self) -> bool:
        """Reports whether the first and the last node are in operation with all others, and all programs run."""
        try:
            for n in min(self.daemons), max(self.daemons):
                state = self.api(n).get_supvisors_state()
                running = list(state["instance_states"].values()).count("RUNNING")
                if state["fsm_statename"] != "OPERATION" or running != len(self.daemons):
                    return False
        except (OSError, xmlrpc.client.Error):
            return False
        return len(list(sleepers())) == self.programs

    def counters(self) -> tuple[dict[int, float], float, int]:
        """Returns the CPU seconds of each daemon by pid, the traffic in MB, and the number of log lines."""
        cpu = {}
        for daemon in self.daemons.values():
            fields = Path(f"/proc/{daemon.pid}/stat").read_text().split()
            cpu[daemon.pid] = (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
        traffic = received_bytes(os.getpid(), "lo") / 1e6
        return cpu, traffic, sum(log.read_bytes().count(b"\n") for log in self.root.glob("*/log"))

    def measure(self, title: str, action: Callable[[], object]) -> None:
        name = f"{self.size}x{self.programs}"
        with profile(os.environ.get("PERF"), f"{name}-{title.replace(' ', '-')}", "-a", "-F", "99"):
            cpu, traffic, lines = self.counters()
            began = time.monotonic()
            action()
            while not (settled := self.is_settled()) and time.monotonic() < began + PHASE_LIMIT:
                time.sleep(0.2)
            seconds = time.monotonic() - began
            time.sleep(SETTLE_SECONDS)
            cpu_after, traffic_after, lines_after = self.counters()
        used = sum(value - cpu.get(pid, 0) for pid, value in cpu_after.items())
        memory = max(map(private_mib, cpu_after))
        print(
            f"{name:9} {title:15} {seconds:7.1f} s {used:8.2f} CPU s {traffic_after - traffic:8.2f} MB "
            f"{lines_after - lines:7} log lines {memory:5.0f} MiB on the largest node",
            flush=True,
        )
        if not settled:
            raise TimeoutError(f"{name} has not settled after {PHASE_LIMIT} s; {len(list(sleepers()))} programs run")


def sleepers() -> Iterator[tuple[int, int]]:
    """Yields the pid and the parent of each running program."""
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError):
            fields = Path(f"/proc/{pid}/stat").read_text().split()
            if fields[1] == "(sleep)" and fields[2] != "Z":
                yield int(pid), int(fields[3])


def play(cluster: Cluster) -> None:
    cluster.measure("cold start", cluster.start_all)
    time.sleep(5)
    cluster.measure("a minute at rest", lambda: time.sleep(60 - SETTLE_SECONDS))
    cluster.measure("restart of ten", lambda: cluster.api(2).restart_application("LESS_LOADED", "app0", True))
    cluster.measure("node lost", lambda: cluster.kill(1))
    cluster.measure("node returns", lambda: cluster.start(1))
    cluster.measure("Master lost", lambda: cluster.kill(0))


def main() -> int:
    enter_namespaces("SUPERVISORD")
    mount_empty("/var/lib")
    socket.setdefaulttimeout(60)
    status = 0
    for shape in sys.argv[1:]:
        with tempfile.TemporaryDirectory(dir="/run") as folder:
            cluster = Cluster(Path(folder), *map(int, shape.split("x")))
            try:
                play(cluster)
            except (TimeoutError, xmlrpc.client.Error) as error:
                print(error, flush=True)
                status = 1
            cluster.close()
            if "KEEP" in os.environ:
                shutil.copy(f"{folder}/{cluster.size - 1}/log", f"{os.environ['KEEP']}/{shape}.log")
    return status


if __name__ == "__main__":
    sys.exit(main())
