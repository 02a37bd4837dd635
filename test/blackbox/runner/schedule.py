"""Decides which jobs run side by side."""

import math
import os
import time
from dataclasses import dataclass
from pathlib import Path

from .jobs import Job, Kind

# At most this many heavy jobs run at once.
MAX_HEAVY = 2

# This many jobs may run however busy the machine is, so that other work on it cannot stall the tests.
MIN_JOBS = 3

# No further job starts while there are more runnable threads than this for each processor.
MAX_LOAD = 3

# The load is sampled, and at most one job starts, in this many seconds.
START_INTERVAL = 0.05


def start_order(jobs: list[Job]) -> list[Job]:
    """Returns the heavy jobs, for which others have to wait, and then the rest. The longest come first in both parts."""
    return sorted(jobs, key=lambda job: (not job.heavy, -job.weight))


class Load:
    """A moving average of the runnable threads for each processor. Linux's own average lags by a minute."""

    WINDOW = 1.5  # seconds

    def __init__(self) -> None:
        self.average = 0.0
        self.sampled_at = time.monotonic()

    def sample(self) -> float:
        """Adds the present load to the average, and returns the average."""
        threads = Path("/proc/loadavg").read_text().split()[3]  # "RUNNABLE/ALL"
        runnable = int(threads.partition("/")[0]) - 1  # This thread is one of them.
        now = time.monotonic()
        weight = 1 - math.exp((self.sampled_at - now) / self.WINDOW)
        self.average += weight * (runnable / (os.cpu_count() or 1) - self.average)
        self.sampled_at = now
        return self.average


@dataclass(frozen=True)
class Limits:
    cases: int  # the number of cases at once, from which the other limits follow
    isolate: bool  # whether each job has a network of its own

    @property
    def total(self) -> int:
        return self.cases * 3 // 2

    def next_job(self, waiting: list[Job], running: list[Job], load: float) -> Job | None:
        """Returns the first waiting job that may start now, if any."""
        # With more jobs on a busy machine, the daemons would miss leases and deadlines.
        if load > MAX_LOAD and len(running) >= MIN_JOBS:
            return None
        return next((job for job in waiting if self.admits(job, running)), None)

    def admits(self, job: Job, running: list[Job]) -> bool:
        """Reports whether the job may start beside those that run. Any job may start if none runs."""
        share = {Kind.CASE: 1, Kind.DAEMON: 3 / 4, Kind.CLUSTER: 3 / 8}[job.kind]
        return (
            len(running) < self.total
            and sum(other.kind is job.kind for other in running) < math.ceil(self.cases * share)
            and sum(other.heavy for other in [job, *running]) <= MAX_HEAVY
            and not any(self.disturbs(job, other) or self.disturbs(other, job) for other in running)
        )

    def disturbs(self, job: Job, other: Job) -> bool:
        # In a shared network, any other job could take the fixed ports of a case, or those of another harness.
        if not self.isolate and (job.kind is Kind.CASE or job.kind is not other.kind):
            return True
        # The tests of a single daemon measure times to within a second.
        return job.heavy and other.kind is Kind.DAEMON and not other.heavy
