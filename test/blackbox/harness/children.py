"""What the kernel knows about the programs that a daemon has started.

A program is RUNNING as soon as it is spawned, if startsecs is 0. On a busy machine, it installs its signal handlers and
writes its first line much later.
"""

import os
import time
from pathlib import Path

_TICK = 1 / os.sysconf("SC_CLK_TCK")

# A program that has used this many seconds of CPU time is past its start, even if it never sleeps.
_STARTUP_CPU = 0.1

# This shell command prints when the shell was spawned, in the form that spawn_time takes.
PRINT_SPAWN_TICKS = "cut -d' ' -f22 /proc/$$/stat"


def _boot_time() -> float:
    # A delay between reading the two clocks can only make the result later.
    return min(-time.clock_gettime(time.CLOCK_BOOTTIME) + time.time() for _ in range(3))


_BOOT_TIME = _boot_time()


def spawn_time(ticks: str) -> float:
    """Converts the output of PRINT_SPAWN_TICKS to the clock of time.time(), rounded up to the next tick."""
    return _BOOT_TIME + (int(ticks) + 1) * _TICK


def _read(path: str) -> str:
    """Returns the text of a file in /proc, which is empty if its process has ended."""
    try:
        return Path(path).read_text(errors="replace")
    except OSError:
        return ""


def _stat(pid: int) -> list[str]:
    """Returns the fields of /proc/PID/stat, beginning with the state."""
    return _read(f"/proc/{pid}/stat").rpartition(")")[2].split()


def cpu_seconds(pid: int) -> float:
    """Returns the CPU time of a process and of the children that it has waited for."""
    return sum(map(int, _stat(pid)[11:15])) * _TICK


def children_of(pid: int) -> list[int]:
    """Returns the pids of the children of a process."""
    try:
        threads = os.listdir(f"/proc/{pid}/task")
    except OSError:
        return []
    return [int(child) for thread in threads for child in _read(f"/proc/{pid}/task/{thread}/children").split()]


def _tree(pid: int) -> dict[int, list[str]]:
    """Returns the _stat of a process and of each of its descendants."""
    found = {pid: _stat(pid)}
    for child in children_of(pid):
        found |= _tree(child)
    return found


def _has_started(pid: int) -> bool:
    tree = _tree(pid)
    if sum(map(cpu_seconds, tree)) >= _STARTUP_CPU:
        return True
    # Reading a tree is not atomic, so a second reading must confirm the first.
    return not any(stat[:1] in (["R"], ["D"]) for stat in tree.values()) and tree == _tree(pid)


def wait_started(pid: int) -> None:
    """Waits until a process and its descendants sleep, have ended or are past their start, for 10 seconds at most."""
    deadline = time.monotonic() + 10
    while not _has_started(pid) and time.monotonic() < deadline:
        time.sleep(0.01)
