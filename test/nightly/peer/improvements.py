"""The known improvements, by their subject in docs/migrate/differences.md.

A rule gets a process whose events differ, and reports whether its improvement explains that difference. A rule must
decide by the story and the outcomes, and never by the seed.
"""

from collections.abc import Callable

import improved_failures as failures
import improved_placement as placement
import improved_sequences as sequences
from situation import Situation

IMPROVEMENTS: dict[str, Callable[[Situation, str], bool]] = {
    "a process that a user has stopped": sequences.keeps_users_stop,
    "a `wait_exit` program that has succeeded": sequences.repeats_task_by_rule,
    "a `wait_exit` program that is tied to a host": sequences.prepares_host_again,
    "a process that should run, when a node returns": sequences.starts_after_return,
    "a start that does not make its program RUNNING, or whose node is lost": placement.retries_on_other_nodes,
    "a start in a partly running `SINGLE_INSTANCE` or `SINGLE_NODE` application": placement.joins_running_application,
    "`LESS_LOADED` within one machine (`SINGLE_NODE`)": placement.spreads_within_host,
    "`LESS_LOADED` among nodes with equal loads": placement.breaks_tie_differently,
    "`#` and `@`": placement.resolves_sign_for_single_process,
    "an application that `STOP` or `STOP_APPLICATION` has stopped": failures.keeps_stop_by_strategy,
    "a `wait_exit` program that has failed": failures.leaves_failed_task,
    "a start that fails": failures.ignores_running_strategy_at_start,
    "programs that are lost with the Master": failures.applies_strategy_after_master_loss,
    "a process that no node can take": failures.stops_without_available_node,
}
