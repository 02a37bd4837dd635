"""Finds the outages that deserve an alert, for the second half of sentence 5 of the oracle."""

import math
from collections.abc import Iterator
from typing import NamedTuple

from .journal import Journal
from .lives import Life

# An outage that lasts so many seconds must have an alert by then.
LONG_OUTAGE = 60
SERVICES = ("db", "api", "billing", "worker")


class Outage(NamedTuple):
    subject: str  # a host or a program
    began: float


def find_outages(journal: Journal, lives: list[Life], now: float) -> Iterator[Outage]:
    """Yields the long outages that no user has caused, and during which a host could reach the webhook."""
    candidates = [*_find_lost_hosts(journal, now), *_find_programs_down(journal, lives, now)]
    for outage in candidates:
        end = outage.began + LONG_OUTAGE
        absent = {absence.host for absence in journal.absences_during(outage.began, end)}
        if set(journal.present_at(outage.began)) - absent:
            yield outage


def _find_lost_hosts(journal: Journal, now: float) -> Iterator[Outage]:
    for absence in journal.absences:
        if not absence.is_planned and min(absence.ended, now) >= absence.began + LONG_OUTAGE:
            yield Outage(absence.host, absence.began)


def _find_programs_down(journal: Journal, lives: list[Life], now: float) -> Iterator[Outage]:
    """Yields the times at which a crash or a power cut has ended the last process of a program for long."""
    power_cuts = [absence for absence in journal.absences if absence.kind == "power-cut"]
    for life in lives:
        if life.program not in SERVICES or life.ended == math.inf or life.began == life.ended:
            continue
        has_lost_power = any(cut.host == life.host and 0 <= life.ended - cut.began < 2 for cut in power_cuts)
        end = life.ended + LONG_OUTAGE
        has_successor = any(
            other is not life and other.program == life.program and other.began < end and other.ended > life.ended
            for other in lives
            if other.began < other.ended
        )
        # After such a command, the program may be down because a user wants that.
        is_handled = any(
            event.action in ("stop", "apply") and event.began < end and event.ended > life.ended
            for event in journal.events
        )
        if (life.has_failed or has_lost_power) and end <= now and not has_successor and not is_handled:
            yield Outage(life.program, life.ended)


def is_reported(outage: Outage, journal: Journal) -> bool:
    """Reports whether an alert about the subject was open during the outage. One alert covers a problem that returns."""
    for alert in journal.alerts:
        if alert.received > outage.began + LONG_OUTAGE or outage.subject not in f"{alert.key} {alert.summary}":
            continue
        if not any(key == alert.key and alert.received < moment < outage.began for moment, key in journal.recoveries):
            return True
    return False
