"""Runs one daemon, and calls it as its clients do. Each call raises an exception unless it has succeeded."""

import contextlib
import functools
import http.client
import os
import resource
import subprocess
import time
import xmlrpc.client
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from benchlib import Daemon, Target
from machine import cpu_seconds

# The daemons take turns in a private network, so the ports can be fixed.
PORT, DEVICE_PORT, AGENT_PORT, EVENT_PORT, GATEWAY_PORT = range(22000, 22005)
TIMEOUT = 600  # No single wait takes more seconds than this.


class Failure(Exception):
    """An operation had a wrong result."""


@dataclass
class Reply:
    """What a client has received, and the CPU seconds that it has used. This script's own CPU time does not count."""

    output: bytes = b""
    client_seconds: float = 0
    note: str = ""

    def expect(self, text: str, times: int = 1) -> "Reply":
        """Checks that the output contains a text at least so many times."""
        found = self.output.count(text.encode())
        if found < times:
            raise Failure(f"expected {text!r} {times} times, but found it {found} times in {self.output[:200]!r}")
        return self


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"waited {TIMEOUT} s for {what}")
        time.sleep(0.1)


@functools.cache
def is_supervisor(target: Target) -> bool:
    """Reports whether a daemon lacks the subcommands of supvisors, and so has only Supervisor's operations."""
    return subprocess.run([*target.cmd, "version"], capture_output=True, timeout=TIMEOUT).returncode != 0


def children_cpu_seconds() -> float:
    """Returns the CPU time of the children of this script that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Node:
    """A daemon with its folder. In sections and files, @D@ stands for that folder, and @BC@ for testdata/bc.c."""

    def __init__(self, target: Target, sections: str, daemon_options: str):
        self.target = target
        self.client: list[str] = target.ctl or []
        options = f"silent=true\nstate_dir=%(here)s/state\n{daemon_options}"
        self.daemon = Daemon(target, sections, sup=options, port=PORT)
        self.folder = Path(self.daemon.dir)
        self.cleanups = contextlib.ExitStack()

    def write(self, name: str, text: str) -> None:
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text.replace("@D@", str(self.folder)).replace("@BC@", self.daemon.bc))

    def launch(self, processes: int) -> None:
        """Starts the daemon, and waits until it answers and has a number of children."""
        self.daemon.launch()
        self.daemon.wait_rpc(TIMEOUT)
        self.wait_for_children(processes)

    def is_running(self) -> bool:
        return self.daemon.p is not None and self.daemon.p.poll() is None

    def cpu_seconds(self) -> float:
        return cpu_seconds(self.daemon.pid) if self.is_running() else 0

    def children(self) -> set[int]:
        """Returns the pids of the daemon's children. Unlike a call, this costs the daemon nothing."""
        if not self.is_running():
            raise Failure(f"the daemon has ended: {self.daemon.tail()}")
        pids: set[int] = set()
        for thread in Path(f"/proc/{self.daemon.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                pids.update(map(int, (thread / "children").read_text().split()))
        return pids

    def wait_for_children(self, count: int) -> None:
        wait_until(lambda: len(self.children()) == count, f"{count} processes")

    def close(self) -> None:
        self.cleanups.close()
        if not is_supervisor(self.target):  # Supervisor needs minutes to stop, and has no cgroups to remove.
            self.daemon.stop(TIMEOUT)
        self.daemon.sweep()
        # As the first process of its namespace, this script inherits the programs of a killed daemon.
        with contextlib.suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass

    def run(self, *command: str, status: int = 0) -> Reply:
        """Runs a command in the node's folder. Its output goes to a file, so that no reader can slow it."""
        path = self.folder / "client.out"
        before = children_cpu_seconds()
        with path.open("wb") as file:
            result = subprocess.run(
                command, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=file, stderr=file, timeout=TIMEOUT
            )
        reply = Reply(path.read_bytes(), children_cpu_seconds() - before)
        if result.returncode != status:
            raise Failure(f"exit status {result.returncode}: {reply.output[-300:]!r}")
        return reply

    def ctl(self, *arguments: str, status: int = 0) -> Reply:
        return self.run(*self.client, "-c", self.daemon.conf, *arguments, status=status)

    def request(self, path: str, port: int = PORT, body: str | None = None) -> Reply:
        """Sends GET, or POST with a body of XML."""
        headers = {"Content-Type": "text/xml"} if body else {}
        if port == DEVICE_PORT:
            key = (self.folder / "state/global.key").read_text().strip()
            headers["Authorization"] = f"Bearer {key}"
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)) as connection:
            connection.request("POST" if body else "GET", path, body, headers)
            response = connection.getresponse()
            reply = Reply(response.read())
        if response.status != http.HTTPStatus.OK:
            raise Failure(f"HTTP status {response.status}: {reply.output[:300]!r}")
        return reply

    def call(self, method: str, *arguments: Any) -> Reply:
        reply = self.request("/RPC2", body=xmlrpc.client.dumps(arguments, method))
        if b"<name>faultCode</name>" in reply.output:  # This also finds the faults within a multicall.
            raise Failure(f"XML-RPC fault: {reply.output[:400]!r}")
        return reply
