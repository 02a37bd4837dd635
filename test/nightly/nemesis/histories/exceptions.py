"""The exceptions that the product forces on the oracle. Users must learn each of them too.

An exception needs a sentence of the manual that states it. Behaviour without such a sentence is a fault, and a new
sentence is no cure for a fault.
"""

from enum import Enum
from pathlib import Path

RULES = "programs/rules.md"
COMMANDS = "programs/start-stop.md"
ORDER = "programs/order-and-health.md"
FAILURES = "cluster/failures.md"
DEPLOYS = "apps/deploys.md"
CHECKS = "reference/doctor-checks.md"


class Exempt(Enum):
    """The value of each exception is a page of the manual, and a quotation from that page."""

    # These exceptions change what counts as asked for.
    PLAIN_STOP_ENDS_WITH_DAEMON = (
        "cluster/backups.md",
        "If you start the daemon without `restore_state=true`, it forgets these commands",
    )
    MANAGED_STOP_ENDS_WITH_CLUSTER = (
        COMMANDS,
        "By default, the cluster forgets your starts and stops of programs with rules when all nodes restart",
    )
    OUTDATED_NODE_BOOTS_ALONE = (
        COMMANDS,
        "A node that was down during your command, and then boots alone, acts on its outdated state.",
    )
    STOP_ON_ONE_NODE_SPARES_ORIGINAL = (COMMANDS, "mean only the copy on one node, so they can stop a duplicate")
    CANCELLED_START_ENDS_SEQUENCE = (
        COMMANDS,
        "If you cancel the start of a `required` process, the rest of its start sequence is cancelled too.",
    )
    STOP_ALL_MOVES_PENDING_START = (COMMANDS, "A start that is pending goes to another node")
    ALL_REACHES_JOB = (COMMANDS, "`stop` and `start` apply to the schedule on all nodes")
    START_STARTS_DEPENDENCIES = (ORDER, "the daemon also starts its dependencies")
    ADDED_PROGRAM_MAY_REMEMBER = (COMMANDS, "A replica stays stopped even if you remove its program and add it again")
    BOTH_SIDES_ACCEPT_COMMANDS = (
        "programs/roll-outs.md",
        "Both sides of a split accept commands, and the later command wins when they reconnect.",
    )
    RUNNING_APPLICATION_IS_NOT_STARTED = (
        "migrate/differences.md",
        "`start_application` of a running application, even without its optional programs",
    )
    UNTESTED_VERSION_PASSES = (DEPLOYS, "A roll-out does not test jobs, stopped or PENDING replicas")

    # These exceptions excuse a gap, a second copy or a forbidden host.
    NO_MAJORITY = (FAILURES, "If half of the voters or more are lost, exclusive programs and jobs stay down.")
    NO_FAILOVER = (RULES, "so **there is no failover**")
    REQUIRED_PROGRAM_IS_DOWN = (RULES, "processes that come after a required program that is down")
    FATAL_STAYS_DOWN = (ORDER, "When the `startretries` are used up, the program becomes FATAL and stays down.")
    USER_STARTS_SECOND_COPY = (
        FAILURES,
        "If a user or `autostart` has started the copies, the cluster enters the state CONCILIATION",
    )
    ALL_BYPASSES_RULES = (COMMANDS, "**These starts bypass the rules**")

    # These exceptions let a command disturb other processes, or fail on a calm site.
    STRATEGY_RESTARTS_APPLICATION = (RULES, "stops the application, and starts it again in order")
    REMOVAL_DELAYS_DEPENDENCY = ("programs/sets.md", "In any other case, no dependency starts early")
    DRAIN_LEAVES_PINNED_PROGRAM = (
        "cluster/nodes.md",
        "If a program [cannot move](#programs-that-a-drain-leaves-in-place), the command says why and exits with 1.",
    )

    # This exception lets a command succeed without its whole effect.
    ONLY_REQUIRED_PROGRAMS_COUNT = (
        COMMANDS,
        "exit with 0 if every required program is running or has finished",
    )

    # These exceptions let doctor or an alert speak although all is well, or although the cause was planned.
    REPLICAS_SHARE_HOST = (CHECKS, "all replicas share one host")
    FLAPPING_LASTS = (CHECKS, "A program was restarted three times within 10 minutes, and has not recovered yet.")
    NODE_LOST_REPEATEDLY = ("reference/limits.md", "as a warning with an alert, at the third loss within 10 minutes")
    MISSED_RUN_LASTS = (CHECKS, "The problem lasts until a run succeeds.")

    # During an upgrade, this exception excuses the alerts of an old node, and the warnings that its commands lack.
    OLD_NODE_LACKS_PROTECTIONS = ("cluster/upgrades.md", "an old node lacks the protections of later releases")

    def __init__(self, page: str, quotation: str) -> None:
        self.page = page
        self.quotation = quotation


def find_unstated(manual: Path) -> list[Exempt]:
    """Returns the exceptions whose sentence is not in the manual."""
    return [each for each in Exempt if each.quotation not in " ".join((manual / each.page).read_text().split())]
