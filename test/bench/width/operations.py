"""Defines what a scenario consists of, and the operations that several scenarios share."""

import shlex
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace

from machine import private_mib
from width.node import PORT, Failure, Node, Reply


@dataclass(frozen=True)
class Operation:
    """One row of the table."""

    name: str
    run: Callable[[Node], Reply]
    prepare: Callable[[Node], object] | None = None  # It runs before each measurement, and is not measured.
    repeats: bool = True  # A quick operation is measured several times with one daemon.
    required: bool = False  # Later operations depend on it, so it runs even if --rows does not select it.
    in_supervisor: bool = False
    timed: bool = False  # It lasts a fixed time. Other operations last until the daemon is quiet again.
    baseline: str = ""  # The table compares it with the operation of this name.
    shows_rate: bool = False  # The table shows its output for each CPU second.


@dataclass
class Setup:
    """The configuration of one daemon, and the operations that it performs in order."""

    sections: str
    operations: list[Operation]
    daemon_options: str = ""
    files: dict[str, str] = field(default_factory=dict)
    in_supervisor: bool = False  # Supervisor can read the configuration.


def program(name: str, options: str = "", logfile: str = "@D@/%(program_name)s.log") -> str:
    """Returns the section of a program that only sleeps."""
    return (
        f"[program:{name}]\ncommand=@BC@ sleep\nstartsecs=0\nredirect_stderr=true\n"
        f"stdout_logfile={logfile}\n{options}\n"
    )


def names(count: int) -> list[str]:
    """Returns the names of programs. The first is always p0000."""
    return [f"p{number:04}" for number in range(count)]


def in_supervisor(*operations: Operation) -> list[Operation]:
    return [replace(operation, in_supervisor=True) for operation in operations]


def labelled(label: str, *operations: Operation) -> list[Operation]:
    """Distinguishes the operations of one setup from those of the scenario's other setups."""
    return [replace(operation, name=f"{label}: {operation.name}") for operation in operations]


def ctl(line: str, expected: str = "", times: int = 1, status: int = 0) -> Operation:
    """Runs a command of the client, whose output must contain a text so many times."""
    return Operation(line, lambda node: node.ctl(*shlex.split(line), status=status).expect(expected, times))


def change(line: str, processes: int, prepare: Callable[[Node], object] | None = None) -> Operation:
    """Runs a command of the client once. It must start or stop something, and leave a number of processes."""

    def run(node: Node) -> Reply:
        before = node.children()
        reply = node.ctl(*shlex.split(line))
        node.wait_for_children(processes)
        if node.children() == before:
            raise Failure("no process was started or stopped")
        return reply

    return Operation(line, run, prepare, repeats=False)


def stop_and_start(name: str, processes: int) -> list[Operation]:
    def ensure_stopped(node: Node) -> None:
        if node.children():
            node.ctl("stop", name)

    return [change(f"stop {name}", 0), change(f"start {name}", processes, prepare=ensure_stopped)]


def call(method: str, *arguments: object, expected: str = "", times: int = 1) -> Operation:
    return Operation(method, lambda node: node.call(method, *arguments).expect(expected, times))


def get(path: str, expected: str = "", port: int = PORT) -> Operation:
    return Operation(f"GET {path}", lambda node: node.request(path, port).expect(expected))


def report_memory(node: Node) -> Reply:
    return Reply(note=f"{private_mib(node.daemon.pid):.0f} MiB private")


def launch(processes: int) -> Operation:
    def run(node: Node) -> Reply:
        node.launch(processes)
        return report_memory(node)

    return Operation("launch", run, repeats=False, required=True, in_supervisor=True)


def rest(seconds: int) -> Operation:
    """Leaves the daemon alone. Its processes must keep running."""

    def run(node: Node) -> Reply:
        before = node.children()
        time.sleep(seconds)
        if node.children() != before:
            raise Failure("a process was started or stopped")
        return report_memory(node)

    return Operation(f"{seconds} s at rest", run, repeats=False, timed=True)


CHECK = Operation("supvisors check", lambda node: node.run(*node.target.cmd, "check", "-c", node.daemon.conf))
BACKUP = ctl("backup -")
METRICS = get("/metrics", "supvisors_process")
