"""Checks what must hold for our outcome even where an improvement makes it differ from the original's."""

from collections.abc import Iterator

from situation import Situation


def find_violations(s: Situation) -> Iterator[str]:
    started, running = s.ours.started, s.ours.running
    positions = [s.position(event.process) for event in s.ours.events if event.verb != "stop"]
    sequenced = [position for position in positions if position]
    if sequenced != sorted(sequenced):
        yield "the starts are out of sequence"
    if len(set(started)) < len(started):
        yield "a process starts twice on one node"
    if len({copy.process for copy in running}) < len(running):
        yield "a process runs twice"
    if s.application.distribution == "SINGLE_INSTANCE" and len({copy.node for copy in running}) > 1:
        yield "the application runs on several nodes"
    if s.application.distribution == "SINGLE_NODE" and len({s.story.host_of(copy.node) for copy in running}) > 1:
        yield "the application runs on several hosts"
    for process, node in started:
        if node not in s.application.allowed_nodes(process):
            yield f"the rules do not allow {process} on {node}"
        if s.application.processes[process].wait_exit and "end" not in s.ours.verbs(process):
            yield f"{process} is killed before its end"
