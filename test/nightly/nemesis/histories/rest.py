"""A picture of the site at rest, and the reasons for which something may be missing from it."""

import math
from dataclasses import dataclass

from .exceptions import Exempt
from .journal import Journal
from .lives import Life
from .sets import BROKEN, DEPENDENTS, MANAGED, REPLICATED, STEPS, Version, allowed_hosts, failure_strategy
from .wishes import API, DB, JOB, PLAIN, RUN, STOP, Unit, Wishes, unit_of, units_of


@dataclass(frozen=True)
class Rest:
    """What runs on the hosts that are present, and one of the versions and scales that may be in force."""

    journal: Journal
    wishes: Wishes
    present: list[str]
    alive: list[Life]  # This includes the latest run of the job, if the job keeps its schedule.
    all_lives: list[Life]
    version: Version
    workers: int

    def units(self) -> list[Unit]:
        """Returns the units of the version, except the plain programs of absent hosts."""
        units = units_of(self.version, self.workers)
        return [unit for unit in units if unit.program not in PLAIN or unit.instance in self.present]

    def copies(self, unit: Unit) -> list[Life]:
        return [life for life in self.alive if unit_of(life) == unit]

    def services(self) -> list[Life]:
        return [life for life in self.alive if life.program not in STEPS]

    def orphans(self) -> list[Life]:
        """Returns the processes that still run on a host whose daemon was killed, although they fail over."""
        kills = {each.host: each for each in self.journal.absences if each.kind == "kill" and each.ended == math.inf}
        alive = [life for life in self.all_lives if life.host in kills and life.ended == math.inf]
        return [life for life in alive if self._fails_over(life.program, kills[life.host].began)]

    def _fails_over(self, program: str, moment: float) -> bool:
        """Reports whether a copy of a program on another host must be the failover after the kill at that moment."""
        features = self.journal.features
        drained = {event.name for event in self.journal.events if event.action == "drain" and event.began < moment}
        has_other_host = bool(set(allowed_hosts(program, features)) & set(self.journal.present_at(moment)) - drained)
        # Without a strategy, a program fails over if the Master was lost. A later event may start it in any case.
        is_last_event = all(event.ended < moment or event.began == moment for event in self.journal.events)
        follows_rules = program in MANAGED and (failure_strategy(features) != "CONTINUE" or is_last_event)
        return has_other_host and (program in REPLICATED or follows_rules)

    def gaps(self) -> list[Unit]:
        """Returns the units that certainly should run, and do not."""
        return [unit for unit in self.possible_gaps() if STOP not in self.wishes.states[unit]]

    def possible_gaps(self) -> list[Unit]:
        return [unit for unit in self.units() if RUN in self.wishes.states[unit] and not self.copies(unit)]

    def lacks_host(self, unit: Unit) -> bool:
        """Reports whether every host that may run a unit is absent or drained."""
        hosts = [unit.instance] if unit.program in PLAIN else allowed_hosts(unit.program, self.journal.features)
        return not any(host in self.present and host not in self.wishes.drained for host in hosts)

    def lacks_dependency(self, unit: Unit) -> bool:
        return "depends" in self.journal.features and unit.program in DEPENDENTS and not self.copies(DB)

    def find_passing_exception(self, unit: Unit) -> Exempt | None:
        """Returns the exception for a gap that must close when the absent hosts return."""
        features = self.journal.features
        needs_lease = unit == JOB or unit.program == "billing" or (unit == DB and "quorum" in features)
        if needs_lease and len(self.present) < 2:
            return Exempt.NO_MAJORITY
        is_host_absent = len(self.present) < 3
        if unit.program in MANAGED and is_host_absent and failure_strategy(features) == "CONTINUE":
            return Exempt.NO_FAILOVER
        if unit == API and not self.copies(DB) and self.wishes.states[DB] == {RUN}:
            return Exempt.REQUIRED_PROGRAM_IS_DOWN
        return None

    def find_lasting_exception(self, unit: Unit) -> Exempt | None:
        """Returns the exception for a gap that may last until a user starts the unit."""
        if self.version.edition(unit.program) == BROKEN:
            return Exempt.UNTESTED_VERSION_PASSES
        if self.has_given_up(unit):
            return Exempt.FATAL_STAYS_DOWN
        if unit == API and not self.copies(DB) and STOP in self.wishes.states[DB]:
            return Exempt.REQUIRED_PROGRAM_IS_DOWN
        restarts_together = failure_strategy(self.journal.features) == "RESTART_APPLICATION"
        if unit == API and restarts_together and self.has_given_up(DB):
            return Exempt.REQUIRED_PROGRAM_IS_DOWN
        return None

    def has_given_up(self, unit: Unit) -> bool:
        """Reports whether the last starts of a unit have all failed, because the history made its program crash."""
        if unit.program in REPLICATED and not any(event.is_beside_old_node for event in self.journal.events):
            return False  # A replica is retried.
        attempts = [life for life in self.all_lives if unit_of(life) == unit][-3:]
        has_only_failures = len(attempts) == 3 and all(life.has_failed for life in attempts)
        return has_only_failures and self.journal.has_crashed(unit.program)
