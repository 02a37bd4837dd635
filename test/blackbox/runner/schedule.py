"""Decides which jobs run side by side."""

import math
from dataclasses import dataclass

from .jobs import Job, Kind

# At most this many heavy jobs run at once.
MAX_HEAVY = 2


def start_order(jobs: list[Job]) -> list[Job]:
    """Returns the heavy jobs, for which others have to wait, and then the rest. The longest come first in both parts."""
    return sorted(jobs, key=lambda job: (not job.heavy, -job.weight))


@dataclass(frozen=True)
class Limits:
    cases: int  # the number of cases at once, from which the other limits follow
    isolate: bool  # whether each job has a network of its own

    @property
    def total(self) -> int:
        return self.cases * 3 // 2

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
