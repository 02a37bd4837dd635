"""Deadlines that the harnesses for clusters share."""

import os

# A wait for success lasts this many seconds by default.
PATIENCE = 60

# Every deadline is multiplied by this factor.
SLOW = float(os.environ.get("CLUSTER_SLOW", "1"))


class Timeout(AssertionError, TimeoutError):
    """A wait ran out. The runner may repeat such a test, unlike one with a wrong result."""
