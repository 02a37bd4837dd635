"""The facts about one application in one step, from which the known improvements are recognized."""

from dataclasses import dataclass, replace

from outcome import Copy, Event, Outcome
from story import NODES, Application, Step, Story

# The running failure strategies are ordered from the weakest to the strongest.
RUNNING_FAILURES = ["CONTINUE", "RESTART_PROCESS", "RESTART_APPLICATION", "STOP_APPLICATION"]
START_REQUESTS = ("start_application", "restart_application")


@dataclass(frozen=True)
class Situation:
    story: Story
    application: Application
    original: Outcome
    ours: Outcome
    earlier: list[Outcome]  # These are our outcomes of the earlier steps. All outcomes cover only the application.

    @property
    def step(self) -> Step:
        return self.story.steps[len(self.earlier)]

    @property
    def steps_so_far(self) -> tuple[Step, ...]:
        """Returns the earlier steps and the current step."""
        return self.story.steps[: len(self.earlier) + 1]

    @property
    def live_nodes(self) -> list[str]:
        last = {step.node: step.action for step in self.steps_so_far if step.action in ("lose", "return")}
        return [node for node in NODES if last.get(node) != "lose"]

    @property
    def running_before(self) -> list[Copy]:
        return self.earlier[-1].running if self.earlier else []

    @property
    def victims(self) -> list[Copy]:
        """Returns the copies that the step itself has killed."""
        if self.step.action == "lose":
            return [copy for copy in self.running_before if copy.node == self.step.node]
        return [
            copy for copy in self.running_before if self.step.action == "kill" and copy.process == self.step.process
        ]

    @property
    def strongest_strategy(self) -> str:
        """Returns the running failure strategy that wins among those of the victims."""
        strategies = [self.application.running_failure(copy.process) for copy in self.victims]
        return max(strategies, key=RUNNING_FAILURES.index, default="CONTINUE")

    @property
    def past(self) -> list["Situation"]:
        """Returns the situations of the earlier steps, the latest first. Only our side of them is meaningful."""
        steps = reversed(range(len(self.earlier)))
        return [replace(self, ours=self.earlier[index], earlier=self.earlier[:index]) for index in steps]

    @property
    def has_failure_with_stop(self) -> bool:
        """Reports whether a required process with the starting failure strategy STOP cannot start."""
        return any(
            program.required
            and self.application.starting_failure(name) == "STOP"
            and (program.is_broken or not self.available_nodes(name))
            for name, program in self.application.processes.items()
        )

    @property
    def is_stopped_by_strategy(self) -> bool:
        """Reports whether STOP or STOP_APPLICATION has applied in an earlier step, and nothing has been started since."""
        for past in self.past:
            if past.ours.events and not past.ours.running and past.has_failure_with_stop:
                return True
            is_requested = past.step.application == self.application.name and past.step.action in START_REQUESTS
            if past.ours.started or is_requested:
                return False
            if past.strongest_strategy == "STOP_APPLICATION":
                return True
        return False

    @property
    def is_master_lost(self) -> bool:
        return self.step.action == "lose" and self.step.node == self.earlier[-1].master

    @property
    def has_run_only_on_step_node(self) -> bool:
        """Reports whether the node of this step is the only one that has ever run a process of the application."""
        return all(copy.node == self.step.node for outcome in self.earlier for copy in outcome.started)

    @property
    def has_election(self) -> bool:
        return self.is_master_lost or self.step.action == "return"

    def position(self, process: str) -> int:
        return self.application.processes[process].start_sequence

    def available_nodes(self, process: str) -> list[str]:
        """Returns the live nodes that the rules and the strategy LOCAL allow for a process."""
        nodes = [node for node in self.application.allowed_nodes(process) if node in self.live_nodes]
        if self.application.starting_strategy != "LOCAL":
            return nodes
        local = self.step.node if self.step.is_request else self.ours.master
        return [node for node in nodes if node == local]

    def starts_only_here(self, process: str) -> bool:
        return bool(self.ours.start_nodes(process)) and not self.original.start_nodes(process)

    def starts_only_in_original(self, process: str) -> bool:
        return bool(self.original.start_nodes(process)) and not self.ours.start_nodes(process)

    def differs_only_in_node(self, process: str) -> bool:
        ours, original = self.ours.verbs(process), self.original.verbs(process)
        if self.application.processes[process].kind == "broken service":  # Ours may try more nodes.
            return (
                set(ours) == set(original)
                and self.ours.start_nodes(process)[:1] != self.original.start_nodes(process)[:1]
            )
        return ours == original and self.ours.start_nodes(process) != self.original.start_nodes(process)

    def last_request(self, process: str) -> str:
        """Returns the method of the latest request that has concerned a process, or an empty string."""
        methods = [
            step.action
            for step in self.steps_so_far
            if step.is_request
            and step.application == self.application.name
            and (
                step.process == process
                if step.process
                else self.position(process) or step.action != "start_application"
            )
        ]
        return methods[-1] if methods else ""

    def is_stopped_by_user(self, process: str) -> bool:
        return self.last_request(process) in ("stop_process", "stop_application")

    def should_run(self, process: str) -> bool:
        if not self.position(process):
            return self.last_request(process) == "start_process"
        return not self.is_stopped_by_user(process)  # Each story starts all applications.

    def is_reached_by_sequence(self, process: str) -> bool:
        """Reports whether a complete start sequence would start the process now."""
        is_aborted = any(
            program.required
            and program.start_sequence < self.position(process)
            and self.application.starting_failure(name) != "CONTINUE"
            and self.should_run(name)
            and (program.is_broken or not self.available_nodes(name))
            for name, program in self.application.processes.items()
        )
        return (
            bool(self.position(process) and self.should_run(process) and self.available_nodes(process))
            and not is_aborted
        )

    def is_tied_to_host(self, process: str) -> bool:
        return self.application.stays_together or len(self.application.allowed_nodes(process)) == 1

    def has_succeeded(self, process: str) -> bool:
        """Reports whether a wait_exit process has succeeded on any node in an earlier step."""
        return self.application.processes[process].kind == "task" and any(
            "end" in o.verbs(process) for o in self.earlier
        )

    def prepared_hosts(self, process: str) -> set[int]:
        """Returns the hosts on which a task has ended in an earlier step, on a node that has stayed up since."""
        nodes: set[str] = set()
        for index, step in enumerate(self.steps_so_far):
            if step.action == "lose":
                nodes.discard(step.node)
            if index < len(self.earlier):
                nodes.update(self.earlier[index].start_nodes(process))
        return {self.story.host_of(node) for node in nodes}

    def hosts_needing(self, process: str) -> set[int]:
        """Returns the hosts on which ours starts a later program, and which a tied task had not prepared before."""
        if not self.is_tied_to_host(process):
            return set()
        host_of = self.story.host_of
        later = {host_of(node) for name, node in self.ours.started if self.position(name) > self.position(process)}
        allowed = {host_of(node) for node in self.application.allowed_nodes(process) if node in self.live_nodes}
        return (later & allowed) - self.prepared_hosts(process)

    def running_at_start(self, copy: Copy) -> set[Copy]:
        """Returns the copies that were running when ours started the given copy."""
        running = set(self.running_before) - set(self.victims)
        for verb, process, node in self.ours.events[: self.ours.events.index(Event("start", *copy))]:
            if verb == "start":
                running.add(Copy(process, node))
            else:
                running.discard(Copy(process, node))
        return running
