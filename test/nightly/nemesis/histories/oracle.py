"""The twelve sentences that judge a history. Each has one function, which yields its violations.

Sentences 1 to 4 and 11 judge the site at rest. Sentences 6, 7 and 10 judge each event, and the others the whole history.
"""

import math
import re
from collections.abc import Iterator

from .alerts import find_falsehood, is_planned
from .complaints import is_about, is_justified
from .exceptions import Exempt
from .journal import PROCESS_VERBS, REPEATED, Event, Journal, Problem, Wait, program_of
from .lives import Life
from .outages import find_outages, is_reported
from .outcome import Finding
from .rest import Rest
from .script import HOSTS
from .sets import BROKEN, DEPENDENTS, JOB_PERIOD, MANAGED, STEPS, allowed_hosts, failure_strategy, preparation_edition
from .wishes import API, DB, JOB, PLAIN, RUN, STOP, Unit, Wishes, unit_of

EXIT_TIMED_OUT = 124
# A roll-out without a client reaches its prepare_once within so many seconds.
ROLLOUT_LIMIT = 60


def check_processes(rest: Rest) -> Iterator[Finding]:
    """1. At rest, what was asked for runs once, in the applied version, on an allowed host, and what was stopped does not."""
    journal, units = rest.journal, rest.units()
    has_used_all = any(event.name == "all" and event.action != "stop" for event in journal.events)
    for life in rest.services():
        unit = unit_of(life)
        if unit not in units:
            yield Finding(1, f"a removed {life.program} runs", str(life))
        elif RUN not in rest.wishes.states[unit]:
            yield Finding(1, f"a stopped {life.program} runs", f"{life}, after {rest.wishes.last_commands.get(unit)}")
        elif life.edition != rest.version.edition(life.program):
            yield Finding(1, f"{life.program} has the wrong version", f"{life} has {life.edition}")
        elif life.host not in allowed_hosts(life.program, journal.features):
            if not (has_used_all and journal.allow(Exempt.ALL_BYPASSES_RULES)):
                yield Finding(1, f"{life.program} runs on a forbidden host", str(life))
    for unit in units:
        copies = rest.copies(unit)
        if len(copies) > 1 and not (unit in rest.wishes.may_conflict and journal.allow(Exempt.USER_STARTS_SECOND_COPY)):
            yield Finding(1, f"{unit.program} runs twice", ", ".join(map(str, copies)))
    for life in rest.orphans():
        has_successor = bool(rest.copies(unit_of(life)))
        if has_successor and not (journal.hosts_on_release and journal.allow(Exempt.OLD_NODE_LACKS_PROTECTIONS)):
            yield Finding(1, f"{life.program} runs twice after its daemon was killed", str(life))


def check_gaps(rest: Rest, problems: list[Problem] | None) -> Iterator[Finding]:
    """2. Only a stopped dependency or a drained or absent host excuses a gap, and doctor must name it.

    If problems is None, only the first half is checked.
    """
    unavailable = rest.wishes.drained | (set(HOSTS) - set(rest.present))
    for unit in rest.gaps():
        if not rest.lacks_host(unit) and not rest.lacks_dependency(unit):
            exception = rest.find_passing_exception(unit) or rest.find_lasting_exception(unit)
            if exception is None:
                yield Finding(2, f"{unit.program} is down", f"{unit} should run")
                continue
            rest.journal.allow(exception)
        words = [unit.program, *unavailable]
        if problems is not None and not any(problem.mentions(word) for problem in problems for word in words):
            yield Finding(
                2, f"doctor hides that {unit.program} is down", f"it lists {[each.text for each in problems]}"
            )


def check_collateral(rest: Rest, events: list[Event]) -> Iterator[Finding]:
    """3. A command that fails or warns leaves open only what it named.

    Wishes.record leaves only the named units open, so the sentences 1 and 2 hold for all others. This function adds that
    the others have not even been interrupted.
    """
    if len(events) == 1 and events[0].status != 0 and len(rest.present) == len(HOSTS):
        for life in find_disturbed(rest, events[0]):
            yield Finding(3, f"a failed {events[0].action} disturbs {life.program}", f"{events[0]}: {life}")


def check_reports(rest: Rest, problems: list[Problem], listed: dict[str, set[tuple[str, int]]]) -> Iterator[Finding]:
    """4. If all is well, doctor is silent, and status agrees with the ledger."""
    for problem in problems:
        if not is_justified(problem, rest):
            yield Finding(4, f"doctor falsely reports {problem.check}", f"{problem.name}: {problem.text}")
    for host, running in listed.items():
        recorded = {
            (life.name, life.main_pid) for life in rest.services() if life.host == host and unit_of(life) != JOB
        }
        if running != recorded:
            yield Finding(4, "status disagrees with the ledger", f"on {host}, they differ in {running ^ recorded}")


def check_alerts(journal: Journal, lives: list[Life], now: float) -> Iterator[Finding]:
    """5. Every alert was true, and planned events raise none. Each long outage that no user has caused has an alert."""
    for outage in find_outages(journal, lives, now):
        if not is_reported(outage, journal):
            subject = "a host" if outage.subject in HOSTS else outage.subject
            yield Finding(
                5, f"no alert reports {subject}", f"{outage.subject}, {now - outage.began:.0f} s before the end"
            )
    for alert in journal.alerts:
        subject = program_of(alert.key.partition("@")[0].partition("/")[2]) if alert.key.startswith("program/") else ""
        if falsehood := find_falsehood(alert, subject, journal, lives):
            kind = f"a false alert about {subject or alert.check}"
            finding = Finding(5, kind, f"{alert.sender} sends {alert.summary!r}, but {falsehood}")
        elif is_planned(alert, subject, journal, lives):
            finding = Finding(5, f"planned work raises an alert about {subject or alert.check}", alert.summary)
        else:
            continue
        if not (alert.is_from_old_node and journal.allow(Exempt.OLD_NODE_LACKS_PROTECTIONS)):
            yield finding


def check_status(event: Event, journal: Journal, wishes: Wishes) -> Iterator[Finding]:
    """6. Status 0 means that the effect is there, and a sensible command on a calm site succeeds."""
    if not journal.is_alone(event) or event.line.host not in journal.present_at(event.began):
        return
    command = f"{event.action} {event.line.words[1]}" if event.action == "apply" else event.line.verb
    present = journal.present_at(event.ended)
    after = [life for life in event.alive_after if life.host in present and life.program not in STEPS]
    if event.status == 0:
        if lack := find_missing_effect(event, after, wishes):
            yield Finding(6, f"{command} ends with 0 without its effect", f"{event}: {lack}")
        return
    is_pinned_to_target = "pins" in journal.features and event.action == "drain" and event.name == "n1"
    if is_pinned_to_target and journal.allow(Exempt.DRAIN_LEAVES_PINNED_PROGRAM):
        return
    follows_wrong_folder = event.version is not None and any(life.program == "other" for life in event.alive_before)
    if follows_wrong_folder and "depends" in journal.features and journal.allow(Exempt.REMOVAL_DELAYS_DEPENDENCY):
        return
    restores_stopped_dependency = "depends" in journal.features and STOP in wishes.states[DB]
    if event.action == "apply" and restores_stopped_dependency and journal.allow(Exempt.ADDED_PROGRAM_MAY_REMEMBER):
        return
    # On a calm site everything runs, so a start is not sensible.
    is_sensible = event.action != "start" and event.line.words[1:2] != ("broken",)
    if event.action == "apply" and event.version is None:
        earlier = [each for each in journal.events if each.action == "apply" and each.status == 0]
        steps_forward = sum(1 if each.version else -1 for each in earlier)
        is_sensible = bool(wishes.previous_versions) and steps_forward > 0
    if event.action in PROCESS_VERBS and not wishes.named_units(event):
        is_sensible = False
    if event.action == "scale" and not any(life.program == "worker" for life in event.alive_before):
        is_sensible = False  # The set in use has no worker.
    if event.is_on_calm_site and is_sensible:
        yield Finding(6, f"{command} fails on a calm site", f"{event}: {' '.join(event.output.split())[-300:]}")


def find_missing_effect(event: Event, after: list[Life], wishes: Wishes) -> str:
    """Describes what a successful command has not done, or returns the empty string."""
    if event.action in PROCESS_VERBS:
        for unit in sorted(wishes.named_units(event) - {JOB}):
            copies = [life for life in after if unit_of(life) == unit]
            if event.name == "all" and not copies and unit not in wishes.certain_units():
                continue
            if event.action == "stop" and any(life in event.alive_before for life in copies):
                return f"{unit} still runs"
            if event.action != "stop" and not copies and not _may_leave_down(event, unit, wishes.journal):
                return f"{unit} does not run"
            if event.action == "restart" and copies and all(life in event.alive_before for life in copies):
                return f"{unit} has not been restarted"
    elif event.action == "apply" and event.version:
        for life in after:
            if life.edition != event.version.edition(life.program):
                return f"{life} has {life.edition}"
        if event.is_on_calm_site and BROKEN in dict(event.version.edits).values():
            return "the broken version is in use"
    elif event.action == "scale" and event.is_on_calm_site:
        count = sum(life.program == "worker" for life in after)
        is_remembered = any(RUN not in states for unit, states in wishes.states.items() if unit.program == "worker")
        if f"worker={count}" != event.name and not is_remembered:
            return f"{count} workers run"
    elif event.action == "drain":
        for life in after:
            if life.host == event.name and life.program not in PLAIN:
                return f"{life} still runs"
    return ""


def _may_leave_down(event: Event, unit: Unit, journal: Journal) -> bool:
    """Reports whether the application may start without a unit. An optional one may fail, unless the site was calm."""
    is_optional = unit == API and event.line.verb in ("start_application", "restart_application")
    return is_optional and not event.is_on_calm_site and journal.allow(Exempt.ONLY_REQUIRED_PROGRAMS_COUNT)


def check_neighbours(rest: Rest, events: list[Event]) -> Iterator[Finding]:
    """7. On a calm site, a command disturbs no other process."""
    if len(events) == 1 and events[0].is_on_calm_site and events[0].status == 0:
        for life in find_disturbed(rest, events[0]):
            yield Finding(7, f"{events[0].line.verb} disturbs {life.program}", f"{events[0]}: {life}")


def find_disturbed(rest: Rest, event: Event) -> list[Life]:
    """Returns the processes that a command has stopped, and the steps that it has run, although it did not name them."""
    journal = rest.journal
    if event.action in PROCESS_VERBS:
        named = rest.wishes.named_units(event)
        touched = [life for life in event.alive_before if unit_of(life) in named]
        may_run_steps = event.action != "stop" and program_of(event.name) in ("shop", "all")
    elif event.action == "apply" and event.line.words[1] in ("edit", "broken", "rename"):
        target = event.version
        assert target
        touched = [
            life
            for life in event.alive_before
            if life.edition != target.edition(life.program)
            or life.program == "other"  # The folder may follow a wrong one.
            or (life.program == "billing" and life.name != f"{target.exclusive}_0")
        ]
        may_run_steps = False
    elif event.action in ("drain", "undrain", "scale", "upgrade"):
        moves = event.action == "drain"
        touched = [
            life
            for life in event.alive_before
            if (moves and life.host == event.name and life.program not in PLAIN)
            or (event.action == "scale" and life.program == "worker")
            or (event.action == "undrain" and life.host in rest.wishes.drained)
        ]
        may_run_steps = not event.is_on_calm_site
    else:
        return []
    disturbed = [life for life in event.alive_before if life.ended < math.inf and life not in touched]
    if not may_run_steps:
        steps = [life for life in rest.all_lives if life.program in STEPS and life.began > event.began]
        # A mount belongs to its host. Any other step may only be repeated after a refusal that names it.
        unannounced = [life for life in steps if life.program != "mount" and life.program not in event.output]
        lacks_warning = event.action == "drain" and event.is_on_old_node
        if unannounced and not (lacks_warning and journal.allow(Exempt.OLD_NODE_LACKS_PROTECTIONS)):
            disturbed += unannounced
    has_failed = any(
        life.has_failed and life.program in MANAGED and life.ended > event.began for life in rest.all_lives
    )
    if has_failed and failure_strategy(journal.features) == "RESTART_APPLICATION":
        journal.allow(Exempt.STRATEGY_RESTARTS_APPLICATION)
        disturbed = [life for life in disturbed if life.program not in (*MANAGED, *STEPS)]
    return [life for life in disturbed if not (life.program in DEPENDENTS and life.has_failed)]


def check_once(journal: Journal, lives: list[Life], overlaps: list[str]) -> Iterator[Finding]:
    """8. Exclusive programs never overlap, a migration runs once at a time, and jobs never run twice for one time."""
    for overlap in overlaps:
        yield Finding(8, f"{program_of(overlap.split()[0])} overlaps itself", overlap)
    migrations = [life for life in lives if life.program == "migrate"]
    for first, second in zip(migrations, migrations[1:]):
        if second.began < first.ended and not _may_migrate_twice(first, second, journal):
            yield Finding(8, "the migration runs twice at a time", f"{first} and {second}")
    by_hand = [event for event in journal.events if event.action in ("start", "restart") and event.name == "backup"]
    runs = [
        life
        for life in lives
        if life.program == "backup" and not any(event.began <= life.began <= event.ended + 10 for event in by_hand)
    ]
    for first, second in zip(runs, runs[1:]):
        is_on_time = first.began % JOB_PERIOD < 1  # A late run belongs to an earlier time.
        if is_on_time and first.began // JOB_PERIOD == second.began // JOB_PERIOD:
            yield Finding(8, "the job runs twice for one time", f"{first} and {second}")


def _may_migrate_twice(first: Life, second: Life, journal: Journal) -> bool:
    """Reports whether the host of a migration was absent, so that the other hosts could not know of it."""
    if any(each.host in (first.host, second.host) for each in journal.absences_during(first.began, second.began)):
        return True
    running = [event for event in journal.events if event.began <= second.began and first.began <= event.ended]
    if any(event.name == "all" and event.action != "stop" for event in running):
        return journal.allow(Exempt.ALL_BYPASSES_RULES)
    return any(event.is_beside_old_node for event in running) and journal.allow(Exempt.OLD_NODE_LACKS_PROTECTIONS)


def find_advised_start(problem: Problem) -> str:
    """Returns the command with which doctor advises to start something, or the empty string."""
    found = re.search(
        r"supervisorctl (start_(?:process|application) \w+ [\w:]+|start(?: --nodes \w+)? [\w:]+)", problem.advice
    )
    return found[1] if found else ""


def check_advice(advised: list[tuple[Problem, Event]], before: Rest, after: Rest) -> Iterator[Finding]:
    """9. doctor's advice works, and opens no other gap."""
    running = {unit_of(life) for life in after.services()}
    for problem, event in advised:
        program = program_of(problem.name)
        # A program that does not run cannot show which version a failed apply has left.
        may_be_broken = any(version.edition(program) == BROKEN for version in {after.version, *after.wishes.versions})
        is_curable = not may_be_broken and program not in (*STEPS, "backup")
        if problem.check == "stopped":
            # Release 0.7 warns of the job and of each replica. A replica may still wait for a stopped dependency.
            for unit in after.units():
                may_wait = after.lacks_dependency(unit) or after.find_lasting_exception(unit)
                if is_about(problem, unit) and not after.copies(unit) and not may_wait:
                    yield Finding(9, f"the advice for {program} does not work", f"{event}: {event.output}")
        elif is_curable and not any(unit.program == program for unit in running):
            yield Finding(
                9, f"the advice for {program} does not work", f"{event} ends with {event.status}: {event.output}"
            )
    for life in before.services():
        if unit_of(life) not in running:
            yield Finding(9, f"doctor's advice stops {life.program}", ", ".join(str(event) for _, event in advised))


def check_hangs(event: Event) -> Iterator[Finding]:
    """10. Nothing hangs."""
    if event.status == EXIT_TIMED_OUT:
        yield Finding(10, f"{event.line.verb} hangs", f"{event}: {' '.join(event.output.split())[-300:]}")


def check_wait(rest: Rest, wait: Wait) -> Iterator[Finding]:
    """11. `wait` ends with 0 only if everything that should run has been running, and with 0 if all is well."""
    if wait.status != 0:
        has_used_all = any(event.name == "all" for event in rest.journal.events)
        is_complete = all(rest.copies(unit) for unit in rest.units())
        if is_complete or not (rest.possible_gaps() or has_used_all):
            yield Finding(11, "wait fails on a healthy site", " ".join(wait.output.split())[-300:])
        return
    seen = {unit_of(life) for life in rest.all_lives if life.began <= wait.ended and wait.began <= life.ended}
    for unit in rest.units():
        should_run = unit != JOB and rest.wishes.states[unit] == {RUN}
        if should_run and unit not in seen and not (unit.program in PLAIN and rest.lacks_host(unit)):
            yield Finding(11, f"wait passes while {unit.program} is down", f"{unit} should run")


def check_preparations(journal: Journal, lives: list[Life], runs: list[Life]) -> Iterator[Finding]:
    """12. prepare_once runs once for an apply that changes worker, and succeeds before a worker of that edition starts.

    runs are the lives of prepare_once. Those before the first event belong to the installation.
    """
    if "prepare-once" not in journal.features:
        return
    for worker in (life for life in lives if life.program == "worker"):
        edition = preparation_edition(worker.edition, journal.features)
        if not any(run.edition == edition and run.has_succeeded and run.ended <= worker.began for run in runs):
            yield Finding(12, "a worker starts before its prepare_once has succeeded", f"{worker} has {worker.edition}")
    applies = [event for event in journal.events if event.version]
    later_runs = [run for run in runs if journal.events and run.began >= journal.events[0].began]
    if len(later_runs) > len(applies):
        yield Finding(12, "prepare_once runs too often", f"{len(later_runs)} runs follow {len(applies)} applies")
    for run in later_runs:
        # A roll-out goes on if the host of its client is lost.
        causes = [
            event
            for event in applies
            if event.began <= run.began <= event.ended + ROLLOUT_LIMIT * is_disturbed(event, journal)
        ]
        if not causes:
            yield Finding(12, "prepare_once runs without an apply", str(run))
        elif all(event.is_on_calm_site and not changes_worker(event) for event in causes):
            yield Finding(12, "prepare_once runs although worker is unchanged", f"{causes[-1]}: {run}")
    for first, second in zip(runs, runs[1:]):
        if second.began < first.ended and not journal.absences_during(first.began, second.began):
            yield Finding(12, "prepare_once runs twice at a time", f"{first} and {second}")
    for event in applies:
        may_be_open = any(is_disturbed(each, journal) for each in applies if each.began < event.began)
        if f"{REPEATED} --force" in event.output and not (may_be_open or is_disturbed(event, journal)):
            yield Finding(12, "apply needs --force although no host was lost", str(event))


def is_disturbed(event: Event, journal: Journal) -> bool:
    """Reports whether a host was absent during an event."""
    return bool(journal.absences_during(event.began, event.ended))


def changes_worker(event: Event) -> bool:
    """Reports whether an apply on a calm site adds worker, or gives it another edition."""
    assert event.version
    return {life.edition for life in event.alive_before if life.program == "worker"} != {
        event.version.edition("worker")
    }
