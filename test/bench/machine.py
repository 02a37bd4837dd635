"""Isolates a benchmark of many daemons from the rest of the machine, and measures their processes."""

import contextlib
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path


def enter_namespaces(*commands: str) -> None:
    """Starts this script again with its own network, mounts, process table and /run.

    The arguments name the environment variables that must hold a command. Their values become absolute paths.
    """
    if os.getpid() != 1:
        for name in commands:
            os.environ[name] = os.path.abspath(shutil.which(os.environ.get(name, "")) or sys.exit(f"set {name}"))
        flags = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        os.execvp("unshare", ["unshare", *flags, sys.executable, *sys.argv])
    mount_empty("/run")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def mount_empty(folder: str) -> None:
    subprocess.run(["mount", "-t", "tmpfs", "none", folder], check=True)


def cpu_seconds(pid: int) -> float:
    """Returns the CPU time of a process without its children, from the clock that clock_getcpuclockid(3) names."""
    return time.clock_gettime(~pid << 3 | 2)


def private_mib(pid: int) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0]) / 1024


def received_bytes(pid: int, interface: str) -> int:
    """Returns the bytes that an interface in the network of a process has received."""
    return int(Path(f"/proc/{pid}/net/dev").read_text().split(f"{interface}:")[1].split()[0])


@contextlib.contextmanager
def profile(folder: Path | str | None, name: str, *flags: str) -> Iterator[None]:
    """Saves a CPU profile if there is a folder for it. The flags are those of `perf record`."""
    if not folder:
        yield
        return
    Path(folder).mkdir(parents=True, exist_ok=True)
    with subprocess.Popen(["perf", "record", "-qgBN", *flags, "-o", Path(folder, name)]) as perf:
        try:
            yield
        finally:
            perf.terminate()
