"""Decides whether an alert was true and needed, for sentence 5 of the oracle."""

import re

from .exceptions import Exempt
from .journal import Alert, Journal
from .lives import Life
from .sets import BROKEN, DEPENDENTS, JOB_PERIOD, MANAGED, STEPS, WORKERS, allowed_hosts, failure_strategy

# An alert may describe something that began this many seconds before the time that the alert gives for it.
LEAD = 10
# No alert may be about a time that lies further back. That covers a cut link, and the retries after it.
LONGEST_DELAY = 180
# The effects of an event, such as a failover or the wait for a lease, may last for so long after its end.
AFTERMATH = 30
# The loss of a host must last for so long before it raises an alert.
HOST_DELAY = 30


def _period(alert: Alert) -> tuple[float, float]:
    """Returns the period about which an alert speaks."""
    since = alert.received - 60 if alert.since is None else alert.since
    return max(since - LEAD, alert.received - LONGEST_DELAY), alert.received


def _has_failed_apply(journal: Journal, start: float, end: float) -> bool:
    applies = [event for event in journal.events if event.action == "apply" and event.status != 0]
    return any(event.began <= end and start <= event.ended for event in applies)


def _has_failed_start(journal: Journal, program: str, start: float, end: float) -> bool:
    """Reports whether a user's start of a program has found no node or lost it, which makes the program FATAL."""
    starts = [event for event in journal.events if event.action in ("start", "restart") and event.status != 0]
    failure = re.compile(rf"{program}: .*(No resource available|abnormal termination)")
    return any(event.began <= end and start <= event.ended and failure.search(event.output) for event in starts)


def find_falsehood(alert: Alert, program: str, journal: Journal, lives: list[Life]) -> str:
    """Says why an alert is false, or returns the empty string. program is empty unless the alert is about one."""
    start, end = _period(alert)
    # A host that is cut off reaches the webhook only after it has its link again, and can then see that it was the one
    # that was absent.
    absences = [each for each in journal.absences_during(start, end) if each.host != alert.sender or each.kind != "cut"]
    if alert.check == "conflict":
        own = [life for life in lives if life.program == program or not program]
        has_overlap = any(a is not b and a.name == b.name and a.is_alive_at(b.began) for a in own for b in own)
        return "" if has_overlap else "it has never run twice"
    if "No resource available" in alert.summary and _precedes_alert_about_host(alert, program, journal):
        return "its host has only just been lost"
    if program:
        return "" if _was_down(alert, program, journal, lives) else "it was running all the time"
    if alert.key.startswith("node/"):
        node = alert.key.partition("/")[2]
        was_absent = any(each.host == node for each in journal.absences_during(start, end))
        is_true = was_absent or ("is flapping" in alert.summary and journal.excuses_flapping_node(node))
        return "" if is_true else f"{node} was present"
    if alert.check == "deploy":
        return "" if _has_failed_apply(journal, start - AFTERMATH, end) else "no roll-out has failed"
    if alert.check == "majority":
        return "" if journal.fewest_present(start - AFTERMATH, end) < 2 else "two hosts were present all the time"
    return "" if absences else "no other host was absent"


def _precedes_alert_about_host(alert: Alert, program: str, journal: Journal) -> bool:
    """Reports whether the hosts of a program have been absent for too short a time to raise an alert themselves."""
    start, end = _period(alert)
    hosts = allowed_hosts(program, journal.features)
    recent = [each for each in journal.absences_during(start, end) if each.host in hosts]
    is_drained = any(event.action == "drain" and event.began < end for event in journal.events)
    return bool(recent) and not is_drained and all(end - each.began < HOST_DELAY for each in recent)


def _was_down(alert: Alert, program: str, journal: Journal, lives: list[Life]) -> bool:
    """Reports whether a program has failed, has lacked a process, or had one on an absent host other than the sender."""
    start, end = _period(alert)
    host = alert.key.partition("@")[2]
    own = [life for life in lives if life.program == program and host in ("", life.host)]
    if any(life.has_failed and start - AFTERMATH <= life.ended <= end for life in own):
        return True
    if program == "backup":
        times = [start - JOB_PERIOD, *(life.began for life in own if start - JOB_PERIOD <= life.began <= end), end]
        return any(later - earlier > 1.5 * JOB_PERIOD for earlier, later in zip(times, times[1:]))
    if program in ("shop", *STEPS):
        return any(_was_down(alert, service, journal, lives) for service in MANAGED)
    scales = [
        int(event.name.partition("=")[2]) for event in journal.events if event.action == "scale" and event.began < end
    ]
    wanted = max([WORKERS, *scales][-2:]) if program == "worker" else 1
    changes = [*(life.ended for life in own), *(absence.began for absence in journal.absences)]
    for moment in [start, *(each for each in changes if start <= each <= end)]:
        visible = [*journal.present_at(moment), alert.sender]
        if sum(life.is_alive_at(moment) and life.host in visible for life in own) < wanted:
            return True
    return False


def is_planned(alert: Alert, program: str, journal: Journal, lives: list[Life]) -> bool:
    """Reports whether only commands and clean reboots have led to a true alert."""
    start, end = _period(alert)
    start -= AFTERMATH
    absences = journal.absences_during(start, end)
    if alert.check in ("deploy", "conflict") or any(not absence.is_planned for absence in absences):
        return False
    if alert.key.startswith("node/"):
        return True
    related = {program}
    if program in ("shop", *STEPS, *MANAGED, *DEPENDENTS):
        related |= set(MANAGED)
    has_failed = any(life.has_failed and life.program in related and life.began < end for life in lives)
    is_broken = any(life.edition == BROKEN and life.program in related for life in lives)
    has_failed_command = _has_failed_apply(journal, start, end) or _has_failed_start(journal, program, start, end)
    if has_failed or is_broken or has_failed_command:
        return False
    if journal.fewest_present(start, end) < 2 and journal.allow(Exempt.NO_MAJORITY):
        return False
    if program in ("api", *DEPENDENTS) and _has_user_stopped_database(journal, end):
        return False  # The program waits for a user, who should hear of it.
    has_other_host = any(
        host in journal.present_at(absence.began)
        for absence in absences
        for host in allowed_hosts(program, journal.features)
    )
    if program in MANAGED and has_other_host and failure_strategy(journal.features) == "CONTINUE":
        return not journal.allow(Exempt.NO_FAILOVER)
    return True


def _has_user_stopped_database(journal: Journal, end: float) -> bool:
    names = ("all", "shop", "shop:*", "shop:db")
    return any(event.action == "stop" and event.name in names and event.began < end for event in journal.events)
