"""What the commands so far, and their results, allow the cluster to look like."""

from hosts import Result
from probes import Probe

# A State has a set of values for each of "code", "count", "worker" and "secret". A removed secret has the value "".
State = dict[str, set[object]]


class Expected:
    def __init__(self) -> None:
        self.possible: State = {"code": {"v0"}, "count": {3}, "worker": {1}, "secret": {"v0"}}
        # These values were acknowledged on one side of a split, and then replaced by a later command on the other.
        self.overruled: State = {key: set() for key in self.possible}
        # A process keeps the secret that it began with, so any value since the last rotation may be in use.
        self.secrets_in_use: set[object] = {"v0"}
        self.restarted: list[Probe] = []  # These processes ran when a restart began that has since succeeded.
        self.codes = ["v0"]  # the code of each deployed version, oldest first
        self.was_clock_wrong = False
        self.flaps_until = 0.0  # Until then, doctor rightly reports the restarts of a database outage.

    def record(self, key: str, value: object, result: Result) -> None:
        """Notes a command's effect. A failed command may still take effect, unless it says that it is withdrawn."""
        if result.status == 0:
            self.overruled[key] |= self.possible[key]
            self.possible[key] = {value}
        elif result.status != 1 or " is withdrawn" not in result.text:
            self.possible[key].add(value)
        if key == "secret":
            self.secrets_in_use.add(value)

    def settle(self, state: State) -> None:
        """Notes the state that the cluster has at rest. It is the only possible one from then on."""
        self.possible = state
        self.overruled = {key: set() for key in state}
        self.secrets_in_use |= state["secret"]
        self.restarted = []
