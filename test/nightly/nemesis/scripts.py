"""Scripts that run beside the operator's commands, and their invariants:

requested  A manual task runs once for each start that succeeds, and at most once for each start that fails.
updated    Supervisor's own `supervisorctl update` finds nothing to do, because no file has changed.
"""

import os
import random
import re
import threading
from collections.abc import Iterator
from concurrent import futures
from contextlib import contextmanager
from pathlib import Path

from versions import TASK_RUNS
from violation import Violation

from hosts import FOLDER, Host, say

SUPERVISOR_CLIENT = "/usr/bin/supervisorctl"
CLIENT_CONFIG = Path(FOLDER, "supervisorctl.conf")


class Scripts:
    """The scripts use their own random generator, so that a seed still produces the same commands and faults."""

    def __init__(self, seed: int, hosts: list[Host]) -> None:
        self.dice = random.Random(f"scripts {seed}")
        self.hosts = hosts
        self.requests = self.successes = 0
        CLIENT_CONFIG.write_text("[supervisorctl]\n")
        self.has_client = os.path.exists(SUPERVISOR_CLIENT)
        if not self.has_client:
            say(f"{SUPERVISOR_CLIENT} is missing, so no script calls update")

    @contextmanager
    def accompany_round(self) -> Iterator[None]:
        """Starts the task, calls update at random moments of the round, and then counts the runs."""
        result = self.dice.choice(self.hosts).ctl("start shop:reset")
        self.requests += 1
        self.successes += result.status == 0
        has_ended = threading.Event()
        with futures.ThreadPoolExecutor(1) as pool:
            updates = pool.submit(self._call_updates, random.Random(self.dice.random()), has_ended)
            try:
                yield
            finally:
                has_ended.set()
            updates.result()
        runs = len(TASK_RUNS.read_text().split()) if TASK_RUNS.exists() else 0
        if not 0 < self.successes <= runs <= self.requests:
            raise Violation(f"requested: {runs} runs for {self.requests} starts, of which {self.successes} succeeded")

    def _call_updates(self, dice: random.Random, has_ended: threading.Event) -> None:
        while self.has_client and not has_ended.wait(dice.uniform(1, 8)):
            host = dice.choice(self.hosts)
            # The call may fail, because its host may be down.
            result = host.ctl(f"-c {CLIENT_CONFIG} update", limit=15, quiet=True, client=SUPERVISOR_CLIENT)
            if re.search(r": (stopped|\w+ process group)$", result.text, re.MULTILINE):
                raise Violation(f"updated: update on {host} has changed an app: {result.text}")
