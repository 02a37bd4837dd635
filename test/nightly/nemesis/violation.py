"""How the nemesis reports a broken promise."""

import time
from collections.abc import Callable
from typing import TypeVar

from hosts import soon
from waiting import PATIENCE, SLOW

T = TypeVar("T")


class Violation(Exception):
    """An invariant is broken. The message begins with its name."""


def expect(test: Callable[[], object], complaint: str) -> None:
    """Raises Violation unless test becomes true."""
    if not soon(PATIENCE, test, 1):
        raise Violation(complaint)


def insist(check: Callable[[], T], seconds: float = PATIENCE) -> T:
    """Repeats check until it raises no Violation, and returns its result. The last Violation is passed on."""
    deadline = time.monotonic() + seconds * SLOW
    while True:
        try:
            return check()
        except Violation:
            if time.monotonic() > deadline:
                raise
        time.sleep(1.5)
