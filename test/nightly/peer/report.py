"""Formats the failures of a story and the summary of a run."""

from collections import Counter

from compare import Result, Verdict
from improvements import IMPROVEMENTS
from outcome import Outcome
from story import Story


def format_failures(story: Story, verdict: Verdict, original: list[Outcome], ours: list[Outcome]) -> str:
    """Returns the rules and both plays of each application with a failure, up to its last failed step."""
    lines = [f"n1, n2 and n3 are on the hosts {story.hosts}."]
    for application in story.applications:
        failures = [failure for failure in verdict.failures if failure.application == application]
        if not failures:
            continue
        lines.append(_format_rules(application))
        lines += [f"  {_format_rules(program)}" for program in application.programs]
        for index, step in enumerate(story.steps[: failures[-1].step + 1]):
            lines.append(f"  {step}")
            lines.append(f"    original: {original[index].select(application.processes)}")
            lines.append(f"    ours:     {ours[index].select(application.processes)}")
            lines += [f"    WRONG: {failure.reason}" for failure in failures if failure.step == index]
    return "\n".join(lines)


def _format_rules(element: object) -> str:
    return " ".join(f"{name}={value}" for name, value in vars(element).items() if name != "programs" and value != "")


def format_summary(verdicts: list[Verdict]) -> str:
    stories = Counter(subject for verdict in verdicts for subject in verdict.improvements)
    lines = ["Stories with each improvement of docs/migrate/differences.md:"]
    lines += [f"{stories[subject]:6} {subject}" for subject in IMPROVEMENTS]
    lines.append("Steps, counted for each application:")
    lines += [f"{sum(verdict.results[result] for verdict in verdicts):6} {result.value}" for result in Result]
    return "\n".join(lines)
