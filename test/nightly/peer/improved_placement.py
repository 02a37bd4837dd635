"""Recognizes the improvements that start a process on another node than the original does."""

from collections import Counter

from outcome import Copy
from situation import Situation
from story import NODES


def retries_on_other_nodes(s: Situation, process: str) -> bool:
    """Both try the same node first, and ours then tries each other node exactly once."""
    ours, original = s.ours.start_nodes(process), s.original.start_nodes(process)
    if s.application.processes[process].kind != "broken service" or len(ours) < 2 or original != ours[:1]:
        return False
    nodes = s.available_nodes(process)
    if s.application.stays_together:
        nodes = [node for node in nodes if s.story.host_of(node) == s.story.host_of(ours[0])]
    return sorted(ours) == sorted(nodes)


def breaks_tie_differently(s: Situation, process: str) -> bool:
    """The first different choice is between two nodes with equal loads. Later choices see other loads."""
    if s.application.starting_strategy not in ("LESS_LOADED", "LESS_LOADED_NODE") or not s.differs_only_in_node(
        process
    ):
        return False
    first = next(copy for copy in s.ours.started if s.differs_only_in_node(copy.process))
    loads = _loads_at_start(s, first)
    is_tie = loads[first.node] == loads[s.original.start_nodes(first.process)[0]]
    return is_tie and (s.application.stays_together or _has_lowest_load(s, process))


def spreads_within_host(s: Situation, process: str) -> bool:
    """Both choose the same host, where the original uses a single node."""
    return (
        s.application.distribution == "SINGLE_NODE"
        and s.application.starting_strategy in ("LESS_LOADED", "LESS_LOADED_NODE")
        and s.differs_only_in_node(process)
        and len({copy.node for copy in s.original.started}) == 1
        and len({copy.node for copy in s.ours.started}) > 1
        and len({s.story.host_of(copy.node) for copy in s.ours.started + s.original.started}) == 1
    )


def joins_running_application(s: Situation, process: str) -> bool:
    """The original starts the process away from the running part of its application, and ours does not."""
    staying = [copy for copy in s.running_before if copy in s.ours.running and not s.ours.verbs(copy.process)]
    if not s.application.stays_together or not staying or not s.original.start_nodes(process):
        return False
    home = {staying[0].node}
    if s.application.distribution == "SINGLE_NODE":
        home = {node for node in s.live_nodes if s.story.host_of(node) == s.story.host_of(staying[0].node)}
    if home.issuperset(s.original.start_nodes(process)):
        return False
    if home.isdisjoint(s.available_nodes(process)):  # The strategy LOCAL asks for another node.
        return not s.ours.start_nodes(process)
    return s.differs_only_in_node(process) and home.issuperset(s.ours.start_nodes(process))


def resolves_sign_for_single_process(s: Situation, process: str) -> bool:
    return (
        s.step.action == "start_process"
        and s.step.process == process
        and not s.application.stays_together
        and s.application.processes[process].identifiers.startswith(("#", "@"))
        and s.starts_only_here(process)
    )


def _loads_at_start(s: Situation, copy: Copy) -> dict[str, tuple[int, int]]:
    """Returns the load of each node and of its host, before ours started a copy."""
    programs = s.application.processes
    nodes: Counter[str] = Counter()
    hosts: Counter[int] = Counter()
    for process, node in s.running_at_start(copy):
        nodes[node] += programs[process].expected_loading
        hosts[s.story.host_of(node)] += programs[process].expected_loading
    return {node: (nodes[node], hosts[s.story.host_of(node)]) for node in NODES}


def _has_lowest_load(s: Situation, process: str) -> bool:
    """Reports whether ours has started the process on an available node with the lowest load."""
    chosen = s.ours.start_nodes(process)[0]
    loads = _loads_at_start(s, Copy(process, chosen))
    if s.application.starting_strategy == "LESS_LOADED_NODE":
        loads = {node: (host_load, node_load) for node, (node_load, host_load) in loads.items()}
    return loads[chosen] == min((loads[node] for node in s.available_nodes(process)), default=None)
