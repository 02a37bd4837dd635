"""Decides whether a problem that doctor lists at rest is true, for sentence 4 of the oracle."""

from .exceptions import Exempt
from .journal import Problem, program_of
from .rest import Rest
from .script import HOSTS
from .sets import MANAGED, STEPS, allowed_hosts, failure_strategy
from .wishes import DB, JOB, PLAIN, STOP, Unit

# These checks say that a process is down or waits.
GAP_CHECKS = ("fatal", "exited", "missing", "needs", "degraded", "placement", "unstable")
# These checks say that a host cannot be reached, or what follows from that.
ABSENCE_CHECKS = ("lost", "ports", "majority", "behind", "replicas", "services", "missed")


def is_justified(problem: Problem, rest: Rest) -> bool:
    journal, program = rest.journal, program_of(problem.name)
    if problem.check in ABSENCE_CHECKS and len(rest.present) < len(HOSTS):
        return True
    if problem.check in GAP_CHECKS and _has_gap(program, rest):
        return True
    if problem.check == "fatal" and _has_given_up(program, rest) and not _is_stopped_by_name(program, rest):
        return journal.allow(Exempt.FATAL_STAYS_DOWN)
    if problem.check == "stopped" and journal.hosts_on_release:  # Only release 0.7 has this check.
        return any(
            is_about(problem, unit) and not rest.copies(unit) and any(map(rest.wishes.has_outlived_daemon, stops))
            for unit, stops in rest.wishes.possible_stops_of_all.items()
        )
    if problem.check in ("flapping", "unstable"):
        has_failed = any(life.has_failed and life.program == program for life in rest.all_lives)
        # The absence of a host can end a lease. Release 0.7 also counts the restarts of a strategy.
        follows_strategy = program in (*MANAGED, *STEPS) and failure_strategy(journal.features) != "CONTINUE"
        is_counted = "losing its lease" in problem.text or (follows_strategy and bool(journal.hosts_on_release))
        follows_absences = len(journal.absences) >= 3 and is_counted
        return (has_failed or follows_absences) and journal.allow(Exempt.FLAPPING_LASTS)
    if problem.check == "lost":
        return journal.excuses_flapping_node(problem.name)
    if problem.check == "missed":
        return not rest.copies(JOB) and bool(journal.absences) and journal.allow(Exempt.MISSED_RUN_LASTS)
    if problem.check in ("drained", "majority"):
        return bool(rest.wishes.drained)
    if problem.check == "replicas":
        return len({life.host for life in rest.alive if life.program == "worker"}) == 1 and journal.allow(
            Exempt.REPLICAS_SHARE_HOST
        )
    if problem.check == "rules":
        return any(life.host not in allowed_hosts(life.program, journal.features) for life in rest.alive)
    if problem.check == "versions":
        return 0 < len(journal.hosts_on_release) < len(HOSTS)
    if problem.check == "conflict":
        return any(len(rest.copies(unit)) > 1 for unit in rest.units())
    if problem.check == "deploy":
        return any(event.action == "apply" and event.status != 0 for event in journal.events)
    return False


def is_about(problem: Problem, unit: Unit) -> bool:
    """Reports whether a problem is named after the process of a job or a replica."""
    return program_of(problem.name) == unit.program and problem.name.endswith(unit.instance)


def _has_given_up(program: str, rest: Rest) -> bool:
    """Reports whether the last process of a program has crashed."""
    lives = [life for life in rest.all_lives if life.program == program]
    # Each host has its own process of a plain program.
    series = [[life for life in lives if life.host == host] for host in HOSTS] if program in PLAIN else [lives]
    return any(max(each, key=lambda life: life.began).has_failed for each in series if each)


def _is_stopped_by_name(program: str, rest: Rest) -> bool:
    """Reports whether users have stopped every process of a program. "stop all" leaves out what has failed."""
    units = [unit for unit in rest.units() if unit.program == program]
    commands = [rest.wishes.last_commands.get(unit) for unit in units]
    is_named = all(command and command.action == "stop" and command.name != "all" for command in commands)
    is_stopped = all(rest.wishes.states[unit] == {STOP} for unit in units)
    return bool(units) and is_named and is_stopped and not rest.journal.hosts_on_release


def _has_gap(program: str, rest: Rest) -> bool:
    """Reports whether a program, or the application of a step, lacks a process that may have been asked for."""
    missing = {unit.program for unit in rest.possible_gaps()}
    if program in ("shop", *STEPS):
        missing = {program} if missing & set(MANAGED) else set()
    # doctor rightly warns if the application runs without its required database, even if a user has stopped it.
    runs_without_database = not rest.copies(DB) and any(life.program == "api" for life in rest.alive)
    if program in ("shop", "db") and runs_without_database:
        return True
    lives_on_absent_host = program == "proxy" and "n2" not in rest.present
    return program in missing or lives_on_absent_host
