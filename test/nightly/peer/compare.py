"""Compares two plays of a story, for each application and step."""

from collections import Counter
from dataclasses import dataclass, field
from enum import Enum

from improvements import IMPROVEMENTS
from invariants import find_violations
from order import find_overtakes, group_events
from outcome import Outcome
from situation import Situation
from story import Application, Story


class Result(Enum):
    EQUAL = "equal"
    IDLE = "equal without an event"
    IMPROVED = "improved"
    DIVERGED = "checked only for invariants, because they began with different placements"
    FAILED = "failed"


@dataclass(frozen=True)
class Failure:
    application: Application
    step: int
    reason: str


@dataclass
class Verdict:
    failures: list[Failure] = field(default_factory=list)
    improvements: set[str] = field(default_factory=set)
    results: Counter[Result] = field(default_factory=Counter)  # Each application has one result for each step.


def compare_plays(story: Story, original: list[Outcome], ours: list[Outcome]) -> Verdict:
    verdict = Verdict()
    for application in story.applications:
        expected = [outcome.select(application.processes) for outcome in original]
        actual = [outcome.select(application.processes) for outcome in ours]
        for index, step in enumerate(story.steps):
            situation = Situation(story, application, expected[index], actual[index], actual[:index])
            reasons = list(find_violations(situation))
            if index and expected[index - 1].running != actual[index - 1].running:
                result = Result.DIVERGED
            else:
                subjects, unexplained = _explain_differences(situation)
                verdict.improvements |= subjects
                reasons += unexplained
                result = Result.IMPROVED if subjects else Result.EQUAL if actual[index].events else Result.IDLE
            # After the loss of a node, each application restarts when its own stop has ended, so they race.
            if step.action != "lose":
                overtakes = find_overtakes(story, ours[index]) - find_overtakes(story, original[index])
                reasons += [
                    f"{later} does not wait for {earlier}" for later, earlier in overtakes if later == application.name
                ]
            verdict.failures += [Failure(application, index, reason) for reason in reasons]
            verdict.results[Result.FAILED if reasons else result] += 1
    return verdict


def _explain_differences(s: Situation) -> tuple[set[str], list[str]]:
    """Returns the subjects of the improvements that apply, and a sentence for each remaining difference."""
    subjects, unexplained, equal = set(), [], []
    for process in s.application.processes:
        original, ours = s.original.select([process]), s.ours.select([process])
        if original.events == ours.events and original.running == ours.running:
            equal.append(process)
        elif subject := next((name for name, explains in IMPROVEMENTS.items() if explains(s, process)), None):
            subjects.add(subject)
        else:
            unexplained.append(f"{process} differs")
    original, ours = s.original.select(equal), s.ours.select(equal)
    if group_events(s.application, original.events) != group_events(s.application, ours.events):
        unexplained.append("the order differs")
    return subjects, unexplained
