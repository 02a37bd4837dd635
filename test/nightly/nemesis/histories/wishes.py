"""What the operator has asked for. A command whose result is unknown leaves several states possible."""

import math
import re
from collections import defaultdict
from typing import NamedTuple

from .exceptions import Exempt
from .journal import PROCESS_VERBS, Event, Journal, program_of
from .lives import Life
from .script import HOSTS
from .sets import DEPENDENTS, MANAGED, STEPS, WORKERS, Version, allowed_hosts, failure_strategy

RUN, STOP = "run", "stop"
PLAIN = ("agent", "proxy", "other")
# The cluster needs at most this many seconds to notice that a host has left, and to restart the application.
FAILOVER_TIME = 20


class Unit(NamedTuple):
    """Something that should run once or not at all."""

    program: str
    instance: str = ""  # the host of a plain program, or the name of a replica's process

    def __str__(self) -> str:
        return f"{self.program} on {self.instance}" if self.program in PLAIN else self.instance or self.program


JOB, DB, API = Unit("backup"), Unit("db"), Unit("api")


def unit_of(life: Life) -> Unit:
    if life.program in PLAIN:
        return Unit(life.program, life.host)
    return Unit(life.program, life.name if life.program in ("worker", "billing") else "")


def units_of(version: Version, workers: int) -> list[Unit]:
    if version.is_wrong_folder:
        return [Unit("other", host) for host in HOSTS]
    return [
        *(Unit("agent", host) for host in HOSTS),
        Unit("proxy", "n2"),
        *(Unit("worker", f"worker_{number}") for number in range(workers)),
        Unit("billing", f"{version.exclusive}_0"),
        JOB,
        DB,
        API,
    ]


class Wishes:
    def __init__(self, journal: Journal) -> None:
        self.journal = journal
        self.states: defaultdict[Unit, set[str]] = defaultdict(lambda: {RUN})
        self.versions = {Version()}
        self.previous_versions: set[Version] = set()  # `apply --back` returns to one of these.
        self.known_versions = {Version()}
        self.workers = {WORKERS}
        self.drained: set[str] = set()
        self.stopped_by_all: dict[Unit, Event] = {}  # the `stop all` that was the last command for a unit
        # These are the `stop all` that may keep a unit stopped that can fail over.
        self.possible_stops_of_all: defaultdict[Unit, list[Event]] = defaultdict(list)
        # These are the `stop all` that have certainly stopped such a unit, which should have run until then.
        self.certain_stops_of_all: dict[Unit, Event] = {}
        self.barred: set[str] = set()  # On these hosts, a `stop all` certainly holds.
        self.maybe_barred: set[str] = set()
        self.last_commands: dict[Unit, Event] = {}
        self.may_conflict: set[Unit] = set()

    def all_units(self) -> set[Unit]:
        return {unit for version in self.versions for unit in units_of(version, max(self.workers))}

    def certain_units(self) -> set[Unit]:
        """Returns the units that exist whichever version a failed apply has left."""
        return set.intersection(*(set(units_of(each, max(self.workers))) for each in self.versions))

    def has_outlived_daemon(self, stop: Event) -> bool:
        """Reports whether the host of a `stop all` has started its daemon again since, without restore_state."""
        return "restore-state" not in self.journal.features and any(
            each.host == stop.line.host and each.kind != "cut" and stop.began < each.ended < math.inf
            for each in self.journal.absences
        )

    def named_units(self, event: Event) -> set[Unit]:
        """Returns the units on which a start, a stop or a restart acts. For `all`, these are the host's processes."""
        units = self.all_units()
        host, program = event.line.host, program_of(event.name)
        if event.name == "all":
            running = {unit_of(life) for life in event.alive_before if life.host == host}
            # A process that waits for a lease or a dependency has no life yet, so the command has to name it.
            stopped = re.findall(r"(\w+): (?:stopped$|ERROR)", event.output, re.MULTILINE)
            waiting = {unit for unit in units - {JOB} if str(unit) in stopped}
            named = {unit for unit in units if unit in running or unit in waiting or unit.instance == host}
            skipped = {unit for unit in named - waiting if unit.program in MANAGED}
            if skipped and self._meets_restart_by_strategy(event):
                self.journal.allow(Exempt.STOP_ALL_MOVES_PENDING_START)
                return named - skipped
            return named
        if "ALREADY_STARTED" in event.output and event.line.verb == "start_application":
            self.journal.allow(Exempt.RUNNING_APPLICATION_IS_NOT_STARTED)
            return set()
        if program == "shop":
            return units & {DB, API}
        if program in PLAIN:
            return units & {Unit(program, host)}
        if event.name.startswith("worker:worker_"):
            return units & {Unit("worker", event.name.partition(":")[2])}
        return {unit for unit in units if unit.program == program}

    def _meets_restart_by_strategy(self, event: Event) -> bool:
        """Reports whether a stop came so soon after a host had left that the application may have been restarting."""
        has_host_just_left = any(0 <= event.began - each.began < FAILOVER_TIME for each in self.journal.absences)
        restarts_together = failure_strategy(self.journal.features) == "RESTART_APPLICATION"
        return event.action == "stop" and restarts_together and has_host_just_left

    def record(self, event: Event) -> None:
        """Notes the effect of an event that has ended. The events must come in the order of their beginning."""
        if event.action in PROCESS_VERBS:
            self._record_process_command(event)
        elif event.action == "apply":
            self._record_apply(event)
        elif event.action == "scale":
            self._record_scale(event)
        elif event.action == "drain":
            self.drained.add(event.name)
        elif event.action == "undrain" and self._is_certain(event):
            self.drained.discard(event.name)
        elif event.action == "return":
            self._record_return(event)
        self._record_bars(event)
        self._end_stops_of_all(event)
        may_start_dependents = event.action != "stop" and (
            event.action not in PROCESS_VERBS or program_of(event.name) in ("all", *DEPENDENTS)
        )
        if "depends" in self.journal.features and may_start_dependents:
            self._also_allow(DB, RUN, Exempt.START_STARTS_DEPENDENCIES)

    def _also_allow(self, unit: Unit, state: str, exception: Exempt) -> None:
        if state not in self.states[unit]:
            self.journal.allow(exception)
            self.states[unit].add(state)

    def _is_certain(self, event: Event) -> bool:
        """Reports whether a command has taken effect for the whole cluster."""
        was_cut_off = event.line.host not in self.journal.present_at(event.began)
        has_effect = event.status == 0 or "the requested count is kept" in event.output
        return has_effect and not (was_cut_off and self.journal.allow(Exempt.BOTH_SIDES_ACCEPT_COMMANDS))

    def _record_process_command(self, event: Event) -> None:
        state = STOP if event.action == "stop" else RUN
        is_certain = self._is_certain(event)
        named = self.named_units(event)
        if event.name == "all":
            named |= self._record_reach_of_all(event)
        for unit in named:
            possible = {state}
            if not is_certain or self._is_contested(unit, event):
                possible |= self.states[unit] | ({STOP} if event.action == "restart" else set())
            if unit.program not in PLAIN:
                self._record_origin_of_stop(unit, event, is_certain and not self._is_contested(unit, event))
            self.states[unit] = possible
            self.last_commands[unit] = event
            self.stopped_by_all.pop(unit, None)
            if event.name == "all" and possible == {STOP}:
                self.stopped_by_all[unit] = event
            if unit.program in MANAGED:
                self._record_reach_of_managed_command(unit, event)

    def _record_origin_of_stop(self, unit: Unit, event: Event, is_certain: bool) -> None:
        """Notes whether `stop all` keeps a unit stopped after a command. The unit must still have its earlier states."""
        if event.action != "stop" or event.name != "all":
            self.certain_stops_of_all.pop(unit, None)
            if is_certain and event.name != "all":
                self.possible_stops_of_all.pop(unit, None)
        elif is_certain and self.states[unit] == {RUN} and not self._lacks_warnings(event):
            self.certain_stops_of_all[unit] = event

    def _lacks_warnings(self, event: Event) -> bool:
        return event.is_on_old_node and self.journal.allow(Exempt.OLD_NODE_LACKS_PROTECTIONS)

    def _is_contested(self, unit: Unit, event: Event) -> bool:
        """Reports whether an earlier command for the unit was still running, and may therefore have acted last."""
        is_cluster_stop = event.action == "stop" and event.name != "all" and unit.program in MANAGED
        for earlier in self.journal.events:
            if earlier.began > event.began or not earlier.overlaps(event):
                continue
            if earlier.action in ("apply", "drain", "scale") and not is_cluster_stop:
                return True
            if earlier.action in PROCESS_VERBS and (earlier.name == "all" or unit in self.named_units(earlier)):
                # The cluster carries out a command for an application, so a later stop cancels its starts. The client
                # carries out other restarts, and sends their start after the stop.
                is_cancelled = is_cluster_stop and earlier.name == "shop"
                if not is_cancelled:
                    return True
        return False

    def _record_reach_of_all(self, event: Event) -> set[Unit]:
        """Returns the units that `all` certainly reaches although they do not run on its host."""
        may_leave_stopped = event.action == "stop" or event.action == "restart" and not self._is_certain(event)
        for unit in self.all_units():
            # The command also covers the units of its host that are already stopped, and does not print those.
            is_stopped_by_name = self.states[unit] == {STOP} and not self.possible_stops_of_all.get(unit)
            if may_leave_stopped and unit.program not in PLAIN and not is_stopped_by_name:
                self.possible_stops_of_all[unit].append(event)
        if event.action == "stop":
            # A host reaches the job only if it may run it, so the command has to say whether it has paused the job.
            has_paused_job = "backup" in event.output and self.journal.allow(Exempt.ALL_REACHES_JOB)
            if event.status != 0:
                self.states[JOB].add(STOP)
            return {JOB} if has_paused_job else set()
        stopped_here = {unit for unit, stop in self.stopped_by_all.items() if stop.line.host == event.line.host}
        for unit in self.all_units() - stopped_here:
            if unit.program not in PLAIN:
                self.states[unit].add(RUN)  # The host may be the one that lists this stopped unit.
            if unit.program in MANAGED:
                self._record_reach_of_managed_command(unit, event)
        if event.action == "restart" and event.status != 0:
            self.states[JOB].add(STOP)
        return stopped_here & self.all_units()

    def _record_reach_of_managed_command(self, unit: Unit, event: Event) -> None:
        cuts = [each for each in self.journal.absences_during(event.began, event.began) if each.kind == "cut"]
        if event.action != "stop":
            if cuts or event.name == "all" and not self.journal.is_alone(event):
                self.may_conflict.add(unit)
            return
        if cuts and event.name == "all":
            self._also_allow(unit, RUN, Exempt.STOP_ON_ONE_NODE_SPARES_ORIGINAL)
        # Release 0.7 forgets a stop that has missed a node, and skips the failed members of a group.
        if (cuts or event.name.endswith(":*")) and event.is_beside_old_node:
            self._also_allow(unit, RUN, Exempt.OLD_NODE_LACKS_PROTECTIONS)
        is_start_pending = not self.journal.is_alone(event) or not any(
            life.program == "api" for life in event.alive_before
        )
        if unit == DB and is_start_pending:
            self._also_allow(API, STOP, Exempt.CANCELLED_START_ENDS_SEQUENCE)

    def _record_scale(self, event: Event) -> None:
        count = int(event.name.partition("=")[2])
        # The stop of the whole program also covers the replicas that are added later.
        may_be_stopped = any(
            each.action == "stop" and each.name in ("worker", "worker:*") and each.began < event.ended
            for each in self.journal.events
        ) and any(STOP in states for unit, states in self.states.items() if unit.program == "worker")
        for number in range(min(self.workers), count):
            unit = Unit("worker", f"worker_{number}")
            self._also_allow(unit, RUN, Exempt.ADDED_PROGRAM_MAY_REMEMBER)
            if may_be_stopped:
                self.states[unit].add(STOP)
        is_certain = self._is_certain(event) and self.journal.is_alone(event)
        self.workers = {count} if is_certain else {count, *self.workers}

    def _record_apply(self, event: Event) -> None:
        targets = {event.version} if event.version else set(self.previous_versions)
        self.known_versions |= targets
        units_before = self.certain_units()
        is_contested = any(event.overlaps(other) and other.action == "apply" for other in self.journal.events)
        if is_contested:
            self.versions = set(self.known_versions)
            self.previous_versions = set(self.known_versions)
        elif self._is_certain(event) and targets:
            self.previous_versions = set(self.versions if event.version else self.known_versions)
            self.versions = targets
        elif "withdrawn" not in event.output or not self.journal.is_alone(event):
            self.previous_versions = set(self.known_versions)
            self.versions = self.versions | targets
        if any(version.is_wrong_folder for version in targets):
            self.workers = {WORKERS, *self.workers}
            units_before.clear()
        for unit in self.all_units() - units_before:
            self._also_allow(unit, RUN, Exempt.ADDED_PROGRAM_MAY_REMEMBER)
            self.stopped_by_all.pop(unit, None)
        for host, program in re.findall(r"^(n\d): (\w+) is not started", event.output, re.MULTILINE):
            self.states[Unit(program, host)].add(STOP)  # The command has warned of this program, as on a drained host.

    def _record_return(self, event: Event) -> None:
        host = event.line.host
        absence = [each for each in self.journal.absences if each.host == host and each.began < event.began][-1]
        if absence.kind == "cut":
            return
        restores_state = "restore-state" in self.journal.features
        keeps_stops = restores_state or absence.kind == "kill" and not event.is_on_old_node
        for unit in self.all_units():
            if unit.program in PLAIN and unit.instance == host and not keeps_stops:
                if self.states[unit] != {RUN}:
                    self.journal.allow(Exempt.PLAIN_STOP_ENDS_WITH_DAEMON)
                self.states[unit] = {RUN}
                self.stopped_by_all.pop(unit, None)
        if self.journal.fewest_present(absence.began, event.began) > 0:
            return
        were_all_killed = all(each.kind == "kill" for each in self.journal.absences_during(absence.began, event.began))
        for unit in (DB, API):
            command = self.last_commands.get(unit)
            if not restores_state and (event.is_beside_old_node or not were_all_killed):
                self._also_allow(unit, RUN, Exempt.MANAGED_STOP_ENDS_WITH_CLUSTER)
            elif command and self.journal.absences_during(command.began, command.ended):
                self._also_allow(unit, RUN, Exempt.OUTDATED_NODE_BOOTS_ALONE)

    def _record_bars(self, event: Event) -> None:
        """Notes on which hosts a `stop all` holds."""
        host = event.line.host
        if event.action == "stop" and event.name == "all":
            self.maybe_barred.add(host)
            if self._is_certain(event) and self.journal.is_alone(event) and not event.is_on_old_node:
                self.barred.add(host)
        elif event.action in ("start", "restart", "undrain"):
            self.barred.clear()  # The cluster may carry out a start on any host.
        elif event.action in ("shutdown", "power-cut"):
            self.barred.discard(host)
            self.maybe_barred.discard(host)

    def _end_stops_of_all(self, event: Event) -> None:
        """Lets the units run whose `stop all` may have ended with its daemon, or certainly has."""
        if "restore-state" in self.journal.features:
            return
        hosts = {*self.journal.present_at(event.began), *([event.line.host] if event.action == "return" else [])}
        hosts |= {each.host for each in self.journal.absences_during(event.began, event.began) if each.kind == "cut"}
        for unit, stops in self.possible_stops_of_all.items():
            if hosts - self.barred and any(self._may_have_ended(stop, event) for stop in stops):
                self.states[unit].add(RUN)
            if unit in self.certain_stops_of_all and self._must_fail_over(unit, stops, event):
                self.states[unit] = {RUN}
                self.stopped_by_all.pop(unit, None)
                del self.certain_stops_of_all[unit]

    def _may_have_ended(self, stop: Event, event: Event) -> bool:
        """Reports whether any host may have lost the daemon of a `stop all`. The stops of release 0.7 last."""
        absences = self.journal.absences_during(stop.began, event.ended)
        return not stop.is_on_old_node and any(each.host == stop.line.host or each.kind == "cut" for each in absences)

    def _must_fail_over(self, unit: Unit, stops: list[Event], event: Event) -> bool:
        """Reports whether the daemons of all these `stop all` have ended, and a host is certainly free for the unit."""
        if event.is_beside_old_node or self.drained or any(stop.is_on_old_node for stop in stops):
            return False
        ends = [each for each in self.journal.absences if each.kind != "cut" and each.began <= event.began]
        if not all(any(end.host == stop.line.host and end.began > stop.ended for end in ends) for stop in stops):
            return False
        free = set(self.journal.present_at(event.ended)) - self.maybe_barred
        if unit.program in MANAGED and failure_strategy(self.journal.features) == "CONTINUE":
            free &= {self.certain_stops_of_all[unit].line.host}
        return bool(free & set(allowed_hosts(unit.program, self.journal.features)))

    def note_running(self, lives: list[Life]) -> None:
        """Notes what runs on the whole site at rest. Only a later command may stop it, so its state is certain."""
        for life in lives:
            if life.program not in STEPS:
                self.states[unit_of(life)] = {RUN}
                self.certain_stops_of_all.pop(unit_of(life), None)
                self.possible_stops_of_all.pop(unit_of(life), None)
