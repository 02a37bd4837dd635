"""Deadlines and waits that the harnesses share."""

import os
import time
from collections.abc import Callable

# A wait for success lasts this many seconds by default.
PATIENCE = 60

# Every deadline is multiplied by this factor.
SLOW = float(os.environ.get("CLUSTER_SLOW", "1"))


class Timeout(AssertionError, TimeoutError):
    """A wait ran out. The runner may repeat such a test, unlike one with a wrong result."""


def back_off(start: float, shortest: float) -> None:
    """Sleeps between two polls for a tenth of the time since start, up to half a second, and at least for shortest."""
    time.sleep(max(shortest, min((time.monotonic() - start) / 10, 0.5)))


def eventually(check: Callable[[], object]) -> None:
    """Repeats check until its assertions hold. If they still fail after PATIENCE, that is a wrong result."""
    start = time.monotonic()
    deadline = start + PATIENCE * SLOW
    while True:
        try:
            check()
            return
        except AssertionError:
            if time.monotonic() > deadline:
                raise
        back_off(start, 0.2)
