"""Recognizes the improvements that change which processes a sequence starts."""

from situation import Situation


def keeps_users_stop(s: Situation, process: str) -> bool:
    return not s.step.is_request and s.is_stopped_by_user(process) and s.starts_only_in_original(process)


def repeats_task_by_rule(s: Situation, process: str) -> bool:
    return skips_finished_task(s, process) or repeats_task_after_loss(s, process)


def skips_finished_task(s: Situation, process: str) -> bool:
    """The original repeats a task that still counts, or gives up the sequence because it cannot repeat the task."""
    if s.step.action not in ("lose", "return") or s.strongest_strategy == "RESTART_APPLICATION":
        return False
    finished = [name for name in s.application.processes if s.has_succeeded(name) and not s.hosts_needing(name)]
    if process in finished:
        return s.starts_only_in_original(process)
    for task in finished:
        if s.available_nodes(task) or not s.application.processes[task].required:
            continue
        strategy = s.application.starting_failure(task)
        if strategy != "CONTINUE" and s.position(task) < s.position(process) and s.starts_only_here(process):
            return s.should_run(process)
        if strategy == "STOP" and s.original.verbs(process) == [*s.ours.verbs(process), "stop"]:
            return True
    return False


def prepares_host_again(s: Situation, process: str) -> bool:
    """Only ours runs a tied task, on an unprepared host that has just returned or on which a program starts."""
    program = s.application.processes[process]
    if not (program.wait_exit and s.is_tied_to_host(process) and s.starts_only_here(process)):
        return False
    hosts = {s.story.host_of(node) for node in s.ours.start_nodes(process)}
    if s.step.action == "return" and s.ours.start_nodes(process) == [s.step.node]:
        return s.should_run(process)
    if s.application.stays_together and any(not s.application.processes[name].wait_exit for name, _ in s.ours.started):
        return hosts.isdisjoint(s.prepared_hosts(process))
    return hosts == s.hosts_needing(process)


def repeats_task_after_loss(s: Situation, process: str) -> bool:
    """Only ours repeats an untied task, because nothing of its application runs after a node was lost or restarted."""
    return (
        s.step.action in ("lose", "return")
        and s.application.start_sequence > 0
        and s.has_succeeded(process)
        and not s.is_tied_to_host(process)
        and s.starts_only_here(process)
        and s.running_before == s.victims
        and any(s.position(name) > s.position(process) for name, _ in s.ours.started)
    )


def starts_after_return(s: Situation, process: str) -> bool:
    """The original starts nothing, and ours starts an unfinished process that should run."""
    return (
        s.step.action == "return"
        and not s.original.events
        and s.starts_only_here(process)
        and s.should_run(process)
        and not s.has_succeeded(process)
        and all(copy.process != process for copy in s.running_before)
        and (not s.is_stopped_by_strategy or s.has_run_only_on_step_node)
    )
