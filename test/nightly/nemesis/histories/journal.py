"""What the operator, the hosts and the webhook have done and seen. All times are those of time.time."""

import math
import re
from dataclasses import dataclass, field
from typing import NamedTuple

from .exceptions import Exempt
from .lives import Life
from .script import HOSTS, Line
from .sets import Version

PROCESS_VERBS = ("start", "stop", "restart")
# In the output of an event, these words and a flag separate a refusal from the second attempt.
REPEATED = "the operator adds"


@dataclass
class Event:
    """A line of the history that has begun."""

    line: Line
    began: float
    alive_before: list[Life]
    is_on_calm_site: bool = False  # Everything ran on three hosts that were not drained, and nothing else happened.
    is_on_old_node: bool = False  # The host that got the command had not been upgraded yet.
    is_beside_old_node: bool = False  # Any host had not been upgraded yet.
    version: Version | None = None  # the content of the folder that `apply` gets
    ended: float = math.inf
    alive_after: list[Life] = field(default_factory=list)
    status: int = 0
    output: str = ""

    @property
    def action(self) -> str:
        """Returns the verb without the suffix of Supvisors' commands, such as "stop" for stop_process."""
        return self.line.verb.partition("_")[0]

    @property
    def name(self) -> str:
        """Returns the last argument, such as the process of a start or the host of a drain."""
        return self.line.words[-1]

    def overlaps(self, other: "Event") -> bool:
        return other is not self and self.began < other.ended and other.began < self.ended

    def __str__(self) -> str:
        return f"`{' '.join([self.line.host, *self.line.words]).strip()}`"


@dataclass
class Absence:
    """The time during which a host was down, had no daemon, or was cut off."""

    host: str
    kind: str
    began: float
    ended: float = math.inf

    @property
    def is_planned(self) -> bool:
        return self.kind == "shutdown"

    def touches(self, start: float, end: float) -> bool:
        return self.began <= end and start <= self.ended


class Alert(NamedTuple):
    """A message that opens a problem, as the webhook has received it."""

    received: float
    sender: str
    key: str
    check: str
    summary: str
    since: float | None
    is_from_old_node: bool = False  # The sender had not been upgraded yet.


class Problem(NamedTuple):
    """A problem that doctor lists."""

    check: str
    name: str
    text: str  # the problem, its impact and the processes that it covers
    advice: str

    def mentions(self, word: str) -> bool:
        return word in f"{self.name} {self.text}"


class Wait(NamedTuple):
    """A call of `wait` without names."""

    began: float
    ended: float
    status: int
    output: str


def program_of(name: str) -> str:
    """Returns the program of a name such as worker:worker_1, shop:db or billing2. For shop:*, it returns the group."""
    last = name.removesuffix(":*").rpartition(":")[2]
    return re.sub(r"[\d_]+$", "", last)


@dataclass
class Journal:
    features: frozenset[str]
    events: list[Event] = field(default_factory=list)
    absences: list[Absence] = field(default_factory=list)
    alerts: list[Alert] = field(default_factory=list)
    recoveries: list[tuple[float, str]] = field(default_factory=list)  # the times and keys of the closing messages
    used_exceptions: set[Exempt] = field(default_factory=set)
    hosts_on_release: set[str] = field(default_factory=set)  # These hosts have not been upgraded yet.

    def allow(self, exception: Exempt) -> bool:
        """Notes that the oracle has needed an exception. It returns True, so that it can end a condition."""
        self.used_exceptions.add(exception)
        return True

    def absences_during(self, start: float, end: float) -> list[Absence]:
        return [absence for absence in self.absences if absence.touches(start, end)]

    def excuses_flapping_node(self, host: str) -> bool:
        """Reports whether a host was lost often enough for a warning that outlasts its return."""
        losses = [absence for absence in self.absences if absence.host == host and not absence.is_planned]
        return len(losses) >= 3 and self.allow(Exempt.NODE_LOST_REPEATEDLY)

    def present_at(self, moment: float) -> list[str]:
        """Returns the hosts that had a daemon and a link."""
        absent = {absence.host for absence in self.absences if absence.began <= moment < absence.ended}
        return [host for host in HOSTS if host not in absent]

    def fewest_present(self, start: float, end: float) -> int:
        moments = [start, *(absence.began for absence in self.absences if start <= absence.began <= end)]
        return min(len(self.present_at(moment)) for moment in moments)

    def is_alone(self, event: Event) -> bool:
        return not any(event.overlaps(other) for other in self.events)

    def has_crashed(self, program: str) -> bool:
        return any(event.line.words[:2] == ("crash", program) for event in self.events)
