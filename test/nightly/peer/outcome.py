"""The record of what a cluster did in each step of a story."""

import json
from collections.abc import Container
from dataclasses import asdict, dataclass
from typing import NamedTuple


class Event(NamedTuple):
    verb: str  # A program logs "start", "stop" after SIGTERM, and "end" when it exits by itself.
    process: str
    node: str


class Copy(NamedTuple):
    process: str
    node: str


@dataclass(frozen=True)
class Outcome:
    events: list[Event]  # The events of the step are in chronological order.
    running: list[Copy]  # These copies run after the step. The list is sorted.
    master: str

    @property
    def started(self) -> list[Copy]:
        return [Copy(event.process, event.node) for event in self.events if event.verb == "start"]

    def start_nodes(self, process: str) -> list[str]:
        return [copy.node for copy in self.started if copy.process == process]

    def verbs(self, process: str) -> list[str]:
        return [event.verb for event in self.events if event.process == process]

    def select(self, processes: Container[str]) -> "Outcome":
        """Returns the part of the outcome that concerns the given processes."""
        return Outcome(
            events=[event for event in self.events if event.process in processes],
            running=[copy for copy in self.running if copy.process in processes],
            master=self.master,
        )

    def __str__(self) -> str:
        events = ", ".join(f"{verb} {process}@{node}" for verb, process, node in self.events)
        running = " ".join(f"{process}@{node}" for process, node in self.running)
        return f"{events or 'no event'} => {running or 'nothing runs'}"


def encode_outcomes(outcomes: list[Outcome]) -> str:
    return json.dumps([asdict(outcome) for outcome in outcomes])


def decode_outcomes(text: str) -> list[Outcome]:
    return [
        Outcome([Event(*event) for event in row["events"]], [Copy(*copy) for copy in row["running"]], row["master"])
        for row in json.loads(text)
    ]
