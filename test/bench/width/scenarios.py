"""Lists the scenarios."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from width import cluster, configuration, periodic, processes, records
from width.operations import Setup


@dataclass(frozen=True)
class Scenario:
    setups: Callable[[int], Iterator[Setup]]  # It receives the size.
    sizes: tuple[int, int]
    unit: str


SCENARIOS = {
    "procs": Scenario(processes.procs, (500, 5000), "processes"),
    "replicas": Scenario(processes.replicas, (100, 1000), "replicas of one program"),
    "apis": Scenario(cluster.apis, (200, 2000), "groups"),
    "rules": Scenario(cluster.rules, (100, 1000), "patterns"),
    "files": Scenario(configuration.files, (200, 2000), "included files"),
    "logs": Scenario(records.logs, (50, 500), "MB of logs"),
    "history": Scenario(records.history, (10_000, 100_000), "events"),
    "jobs": Scenario(periodic.jobs, (50, 500), "jobs"),
    "checks": Scenario(periodic.checks, (50, 500), "health checks"),
}
