"""Recognizes the improvements that change when a failure strategy applies."""

from situation import Situation


def ignores_running_strategy_at_start(s: Situation, process: str) -> bool:
    """Only the original stops the process, after a program with STOP_APPLICATION has failed to start."""
    ours, original = s.ours.verbs(process), s.original.verbs(process)
    # If another node runs the sequence, the original's Master stops the application at once. That interrupts a task,
    # and can kill a new process before it has logged its start.
    is_interrupted = (
        s.step.is_request
        and s.step.node != s.original.master
        and original in ([], ["start"])
        and len(original) < len(ours)
        and "stop" not in ours
    )
    return any(
        s.application.processes[name].is_broken
        and s.application.running_failure(name) == "STOP_APPLICATION"
        and (original == [*ours, "stop"] or (is_interrupted and s.position(name) == s.position(process)))
        for name, _ in s.original.started
    )


def applies_strategy_after_master_loss(s: Situation, process: str) -> bool:
    """The process does here what the strongest strategy of the lost processes demands."""
    if not s.is_master_lost:
        return False
    survivors = [copy.process for copy in s.running_before if copy not in s.victims]
    stop = ["stop"] if process in survivors else []
    if s.strongest_strategy == "STOP_APPLICATION":
        return s.ours.verbs(process) == stop
    if s.strongest_strategy == "RESTART_APPLICATION":
        return s.ours.verbs(process)[: len(stop) + 1] == stop + (["start"] if s.is_reached_by_sequence(process) else [])
    if s.strongest_strategy != "RESTART_PROCESS" or not s.starts_only_here(process):
        return False
    if (
        any(copy.process == process for copy in s.victims)
        and s.application.running_failure(process) == "RESTART_PROCESS"
    ):
        return True
    # If nothing has survived, RESTART_PROCESS starts the whole application.
    return not survivors and s.should_run(process) and not s.has_succeeded(process)


def stops_without_available_node(s: Situation, process: str) -> bool:
    """Only ours stops the process, because no node can take a required process with the strategy STOP."""
    return s.ours.verbs(process) == [*s.original.verbs(process), "stop"] and any(
        program.required and s.application.starting_failure(name) == "STOP" and not s.available_nodes(name)
        for name, program in s.application.processes.items()
    )


def keeps_stop_by_strategy(s: Situation, process: str) -> bool:
    """Only the original starts an application that a strategy has stopped."""
    return s.has_election and s.is_stopped_by_strategy and not s.ours.events


def leaves_failed_task(s: Situation, process: str) -> bool:
    """Only the original repeats a task that has failed before, and applies the task's strategy STOP again."""
    repeated = [
        name
        for name, program in s.application.processes.items()
        if s.has_election
        and program.kind == "broken task"
        and s.starts_only_in_original(name)
        and any(outcome.start_nodes(name) for outcome in s.earlier)
    ]
    stops = any(
        s.application.processes[name].required and s.application.starting_failure(name) == "STOP" for name in repeated
    )
    return process in repeated or (stops and not s.ours.verbs(process) and s.original.verbs(process)[-1:] == ["stop"])
