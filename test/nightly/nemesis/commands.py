"""The commands that an operator gives, and the invariants of their results:

true       After a deploy or rollback succeeds, the hosts that no fault has touched run only that version.
bounded    A command ends although a link stays cut, or a replica stays broken.
named      On a side of a split, a command that succeeds names the members that it did not reach.
"""

import re
from typing import NamedTuple

from expected import Expected
from versions import kept_versions, ledger_version, shop_version
from violation import Violation

from hosts import EXIT_TIMED_OUT, Host, Result, say
from probes import Probe, flag, live

# A repeated entry is drawn more often. A rotation sets the secret, and restarts the shop to apply it.
COMMANDS = [
    *["deploy"] * 3,
    *["rotate"] * 3,
    "restart",
    "bad deploy",
    "rollback",
    "scale",
    "stop",
    "start",
    "secret",
    "remove secret",
    "rebalance",
    "move ledger",
    "deploy ledger",
]

LIMIT = 60  # After so many seconds, the operator interrupts a command, and its result is unknown.
BOUND = 180  # A command that runs longer during a cut of one link is taken to hang.


class Command(NamedTuple):
    kind: str
    host: Host
    tag: str  # the code for a deploy, or the value for a secret
    number: int = 0  # the count for scale, or a choice of the target for a move


def live_shop() -> list[Probe]:
    """Returns the processes of the shop."""
    return [probe for probe in live() if probe.env["SUPERVISOR_GROUP_NAME"] == "shop"]


def is_left_out(host: str, result: Result) -> bool:
    """Reports whether a command says that it has not changed a host."""
    return any(host in line and re.search("left out|lost|reach", line) for line in result.text.splitlines())


class Operator:
    """Gives commands, and records their results. The faults set touched, must_end and sides."""

    def __init__(self, hosts: list[Host], expected: Expected, has_ledger: bool) -> None:
        self.hosts, self.expected, self.has_ledger = hosts, expected, has_ledger
        self.touched: set[str] = set()  # the hosts that the fault has hit
        self.must_end = False  # whether the fault lets every command end
        self.sides: list[list[Host]] = []  # the sides of a split, once they have noticed it
        self.unnamed: list[str] = []  # These complaints wait until the round has shown what else is wrong.

    def run(self, command: Command, line: str) -> Result:
        result = command.host.ctl(line, command.tag, limit=BOUND if self.must_end else LIMIT)
        ending = " | ".join(result.text.strip().splitlines()[-3 if result.status else -1 :])
        say(f"  {command.host}: {line} ({command.kind}) -> {result.status} {ending[:300]}")
        if result.status == EXIT_TIMED_OUT and self.must_end:
            raise Violation(f"bounded: {line} on {command.host} does not end: {result.text}")
        return result

    def change(self, command: Command, line: str) -> Result:
        """Runs a command that changes the shop on all hosts."""
        unreached = [host for side in self.sides if command.host not in side for host in side]
        result = self.run(command, line)
        if result.status == 0 and not all(is_left_out(host.name, result) for host in unreached):
            self.unnamed.append(f"{line} on {command.host} does not name {unreached}: {result.text}")
        return result

    def execute(self, command: Command) -> None:
        match command.kind:
            case "deploy":
                self.deploy(command)
            case "bad deploy":
                flag(f"down-{command.tag}")
                if self.run(command, shop_version(command.tag)).status == 0:
                    raise Violation("true: a version that cannot start was deployed")
            case "rollback":
                # The end of a split may give a version another number.
                numbers = kept_versions(command.host)
                if known := [code for code in self.expected.codes if code in numbers][-2:]:
                    self.change_code(command, f"rollback shop {numbers[known[0]]}", known[0])
            case "scale":
                self.expected.record("count", command.number, self.change(command, f"scale shop:web={command.number}"))
            case "start" | "stop":
                result = self.change(command, f"{command.kind} shop:worker")
                self.expected.record("worker", int(command.kind == "start"), result)
            case "secret":
                self.set_secret(command)
            case "remove secret":
                self.expected.record("secret", "", self.change(command, "secret rm shop K"))
            case "restart":
                self.restart(command)
            case "rotate":
                if self.set_secret(command).status == 0 and self.restart(command).status == 0:
                    self.expected.secrets_in_use = {command.tag}
            case "move ledger" if self.has_ledger:
                self.run(command, f"data move ledger {self.hosts[command.number % len(self.hosts)]}")
            case "deploy ledger" if self.has_ledger:
                self.run(command, ledger_version(command.tag))
            case _:
                self.run(command, "rebalance")

    def set_secret(self, command: Command) -> Result:
        result = self.change(command, "secret set shop K")
        self.expected.record("secret", command.tag, result)
        return result

    def restart(self, command: Command) -> Result:
        before = live_shop()
        result = self.change(command, "restart shop")
        if result.status == 0:
            self.expected.restarted += before
        return result

    def deploy(self, command: Command, *flags: str) -> Result:
        result = self.change_code(command, " ".join([shop_version(command.tag), *flags]), command.tag)
        if result.status == 0 and "is withdrawn;" not in result.text:
            self.expected.codes.append(command.tag)
        return result

    def change_code(self, command: Command, line: str, code: str) -> Result:
        result = self.change(command, line)
        self.expected.record("code", code, result)
        if result.status:
            return result
        if "is withdrawn;" in result.text:  # The rollback has cancelled a deploy.
            self.expected.possible["code"].update(probe.code for probe in live_shop())
            return result
        for probe in live_shop():
            # The cut-off side of a partition cannot change the other hosts, and says that it has left them out.
            is_excused = probe.host in self.touched or is_left_out(probe.host, result)
            if probe.code != code and not is_excused:
                raise Violation(f"true: {line} succeeded, but {probe.host} runs {probe.code}")
        return result

    def end_round(self) -> None:
        self.touched, self.must_end = set(), False
        if self.unnamed:
            raise Violation(f"named: {self.unnamed[0]}")
