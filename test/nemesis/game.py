"""A cluster with an app, its random commands and faults, and the invariants that hold after each round.

A round runs a command, begins a fault during it, runs another command, and ends the fault. The cluster then has 60 s
to satisfy these invariants:

    true       After a deploy or rollback succeeds, the hosts that no fault has touched run only that version.
    kept       The version, the count, the stop and the secret are those last acknowledged, or those of a later
               command whose result is unknown.
    recovered  Each desired replica runs once, all on one version, and the job runs with that version.
    once       An exclusive program never overlaps itself, and the job runs at most once for each scheduled time.
    honest     `apps` on each node lists exactly the processes that exist, and `doctor` reports no error. No two
               kept versions have the same number.
"""

import base64
import contextlib
import json
import random
import re
import signal
import time
from collections.abc import Iterator
from concurrent import futures
from pathlib import Path
from typing import NamedTuple

from hosts import Host, Result, cluster, cut, heal, need, say, sh, soon
from probes import WEB, app, crash, events, flag, live, runs
from waiting import PATIENCE, SLOW

JOB_PERIOD = 4
FLAPPING_PERIOD = 600  # docs/reference/doctor-checks.md promises that doctor reports repeated restarts for so long.
# A hotfix lacks the exclusive program, which cannot pass its trial on a host without a majority.
HOTFIX_PROGRAMS = f"""{WEB}[program:worker]
command=./probe
[program:agent]
command=./probe
replicas=all
[program:tick]
command=./probe lock job 0
schedule=*/{JOB_PERIOD} * * * * *
"""
PROGRAMS = HOTFIX_PROGRAMS + "[program:one]\ncommand=./probe lock\nexclusive=true\n"

# A repeated entry is drawn more often.
COMMANDS = ["deploy"] * 3 + ["bad deploy", "rollback", "scale", "stop", "start", "secret", "rebalance"]
FAULTS = [
    "power",
    "power all",
    "cut",
    "cut",
    "kill",
    "freeze",
    "shutdown",
    "full",
    "drain",
    "upgrade",
    "reinstall",
    "restore",
]

# A State has a set of values for each of "code", "count", "worker" and "secret".
State = dict[str, set[object]]


class Violation(Exception):
    """An invariant is broken. The message begins with its name."""


class Command(NamedTuple):
    kind: str
    host: Host
    tag: str  # the code for a deploy, or the value for a secret
    replicas: int  # the count for scale

    def run(self, line: str) -> Result:
        result = self.host.ctl(line, self.tag, limit=45)
        ending = " | ".join(result.text.strip().splitlines()[-3 if result.status else -1 :])
        say(f"  {self.host}: {line} ({self.kind}) -> {result.status} {ending[:260]}")
        return result


class Game:
    """A cluster with an app, and the states that the commands so far allow it to be in."""

    def __init__(self, seed: int) -> None:
        self.dice = random.Random(seed)
        self.possible: State = {"code": {"v0"}, "count": {3}, "worker": {1}, "secret": {"v0"}}
        self.codes = ["v0"]  # the code of each deployed version, oldest first
        self.hotfixes: set[object] = set()  # the codes with HOTFIX_PROGRAMS
        self.touched: set[str] = set()  # the hosts that this round's fault has hit
        self.cut_off: Host | None = None  # the host that this round's fault has cut off
        self.flaps_until = 0.0  # Until then, doctor rightly reports the restarts of a database outage.
        self.hosts = cluster()
        self.founder = self.hosts[0]
        self.founder.must("secret set shop K", "v0")
        self.founder.must(app("v0", PROGRAMS))
        for host in self.hosts:
            host.must(f"backup {host}.tgz")

    def play_round(self, number: int, fault: str) -> None:
        # Everything is drawn first, so that the timing of a round cannot change the later ones.
        dice = self.dice
        victim = dice.choice(self.hosts)
        boots = [(host, dice.choice([0, 0, 3, 14])) for host in dice.sample(self.hosts, len(self.hosts))]
        others = self.without(victim)
        first = self.draw_command(others if fault == "freeze" else self.hosts, f"v{number}a")
        second = self.draw_command(self.hosts if fault == "cut" else others, f"v{number}b")
        delay = dice.uniform(0, 9 if first.kind in ("deploy", "rollback") else 1)
        pause = dice.choice([0, 2, 6])

        say(f"round {number}: {fault} of {victim} after {delay:.1f} s")
        with futures.ThreadPoolExecutor(1) as pool:
            pending = pool.submit(self.execute, first)
            time.sleep(delay)
            self.touched = {host.name for host in (self.hosts if fault in ("power all", "database") else [victim])}
            with self.strike(fault, victim, boots):
                ended = futures.wait([pending], 12).done  # The client may wait for its node to return.
                time.sleep(pause)
                if ended:
                    self.execute(second)
            pending.result()

    def end_round(self) -> None:
        self.settle()
        check_once()
        self.touched = set()
        self.cut_off = None

    def without(self, host: Host) -> list[Host]:
        return [other for other in self.hosts if other is not host]

    def draw_command(self, hosts: list[Host], tag: str) -> Command:
        return Command(self.dice.choice(COMMANDS), self.dice.choice(hosts), tag, self.dice.randint(1, 5))

    def execute(self, command: Command) -> None:
        match command.kind:
            case "deploy" | "hotfix":
                self.deploy(command)
            case "bad deploy":
                flag(f"down-{command.tag}")
                if command.run(app(command.tag, PROGRAMS)).status == 0:
                    raise Violation("true: a version that cannot start was deployed")
            case "rollback":
                # The end of a split may give a version another number.
                numbers = kept_versions(command.host)
                if known := [code for code in self.codes if code in numbers][-2:]:
                    self.change_code(command, f"rollback shop {numbers[known[0]]}", known[0])
            case "scale":
                self.record("count", command.replicas, command.run(f"scale shop:web={command.replicas}"))
            case "secret":
                self.record("secret", command.tag, command.run("secret set shop K"))
            case "start" | "stop":
                self.record("worker", int(command.kind == "start"), command.run(f"{command.kind} shop:worker"))
            case _:
                command.run(command.kind)

    def deploy(self, command: Command) -> Result:
        programs = PROGRAMS
        if command.kind == "hotfix":
            programs = HOTFIX_PROGRAMS
            self.hotfixes.add(command.tag)
        result = self.change_code(command, app(command.tag, programs), command.tag)
        if result.status == 0 and "is withdrawn;" not in result.text:
            self.codes.append(command.tag)
        return result

    def record(self, key: str, value: object, result: Result) -> None:
        """Notes a command's effect. A failed command may still take effect, unless it says that it is withdrawn."""
        if result.status == 0:
            self.possible[key] = {value}
        elif result.status != 1 or " is withdrawn" not in result.text:
            self.possible[key].add(value)

    def change_code(self, command: Command, line: str, code: str) -> Result:
        result = command.run(line)
        self.record("code", code, result)
        if result.status:
            if self.cut_off is command.host:  # The majority may complete what the cut-off host has withdrawn.
                self.possible["code"].add(code)
            return result
        if "is withdrawn;" in result.text:  # The rollback has cancelled a deploy.
            self.possible["code"].update(probe.code for probe in live())
            return result
        for probe in live():
            # The cut-off side of a partition cannot change the other hosts, and says that it has left them out.
            is_excused = probe.host in self.touched or is_left_out(probe.host, result)
            if probe.code != code and not is_excused:
                raise Violation(f"true: {line} succeeded, but {probe.host} runs {probe.code}")
        return result

    @contextlib.contextmanager
    def strike(self, fault: str, host: Host, boots: list[tuple[Host, int]]) -> Iterator[None]:
        """Keeps up a fault during the block. For "power all", boots lists the hosts with the pause after each."""
        match fault:
            case "power":
                host.off()
                yield
                host.boot()
            case "power all":
                for each in self.hosts:
                    each.off()
                for each, pause in boots:
                    each.boot()
                    time.sleep(pause)
                yield
            case "cut":
                self.cut_off = host
                cut(host)
                yield
                heal(host)
            case "kill":
                host.kill()
                yield
                host.boot()
            case "freeze":
                host.daemon.send_signal(signal.SIGSTOP)
                yield
                host.daemon.send_signal(signal.SIGCONT)
            case "shutdown":
                host.shutdown()
                yield
                host.boot()
            case "full":
                host.fill()
                yield
                host.free()
            case "drain":
                host.ctl(f"drain {host} --no-wait")
                yield
                host.ctl(f"undrain {host}")
            case "upgrade":
                host.ctl("upgrade")
                yield
            case "reinstall" if host is not self.founder:  # Only the founder has the key that admits a host.
                host.off()
                yield
                host.install()
                host.boot()
                need(soon(PATIENCE, lambda: host.join(self.founder.token()).status == 0, 3), f"{host} cannot rejoin")
                host.must(f"backup {host}.tgz")
            case "restore" | "reinstall":
                host.off()
                yield
                sh(f"rm -rf {host.state} {host.disk}/srv/shop")
                host.tool(f"restore {host}.tgz").checked(f"restore on {host}")
                host.boot()
            case "database":
                flag("down")
                crash()
                time.sleep(30)
                yield
                flag("down", False)
                self.flaps_until = time.monotonic() + FLAPPING_PERIOD

    def settle(self) -> None:
        """Waits until the invariants hold. The state then seen is the only possible one."""
        deadline = time.monotonic() + PATIENCE * SLOW
        while True:
            try:
                self.possible = self.observe()
                return
            except Violation:
                if time.monotonic() > deadline:
                    raise
            time.sleep(1.5)

    def observe(self) -> State:
        """Returns the state of the cluster, or raises Violation."""
        alive, count = live(), len(live("web"))
        codes: set[object] = {probe.code for probe in alive}
        has_agents = [probe.host for probe in live("agent")] == [host.name for host in self.hosts]
        if len(codes) != 1 or not runs("web", count) or not runs("one", len(codes - self.hotfixes)) or not has_agents:
            raise Violation("recovered: replicas are missing, duplicated or of several versions")
        jobs = events("job")
        if not jobs or jobs[-1].time <= time.time() - 2 * JOB_PERIOD or jobs[-1].code not in codes:
            raise Violation("recovered: the job does not run with the version in use")

        for host in self.hosts:
            shop = host.apps().get("shop", {})
            listed = sorted(
                (replica["name"], replica["node"], replica["pid"])
                for program in shop.get("programs", [])
                if program["name"] != "tick"
                for replica in program["replicas"]
                if replica["state"] == "RUNNING"
            )
            if shop.get("state") != "ok" or listed != sorted((probe.name, probe.host, probe.pid) for probe in alive):
                raise Violation(f"honest: apps on {host} says {shop.get('state')}, {listed}")

        state: State = {
            "code": codes,
            "count": {count},
            "worker": {len(live("worker"))},
            "secret": {stored_secret(host) for host in self.hosts},
        }
        for key, values in state.items():
            if len(values) != 1 or not values <= self.possible[key]:
                raise Violation(f"kept: {key} is {values}, not one of {self.possible[key]}")
        versions = kept_versions(self.founder)
        if len(set(versions.values())) < len(versions):
            raise Violation(f"honest: two versions have the same number: {versions}")
        doctor = self.founder.ctl("doctor --nodes all", quiet=True)
        errors = set(re.findall(r"^error \((\w+)\)", doctor.text, re.MULTILINE))
        is_true = errors == {"flapping"} and time.monotonic() < self.flaps_until
        if doctor.status > 1 and not is_true:
            raise Violation(f"honest: doctor says {doctor.text[:300]}")
        return state


def is_left_out(host: str, result: Result) -> bool:
    """Reports whether a command says that it has not changed a host."""
    return any(host in line and re.search("left out|lost|reach", line) for line in result.text.splitlines())


def kept_versions(host: Host) -> dict[str, int]:
    """Returns the number of each version in `releases` by its code. It is empty if the daemon does not answer."""
    try:
        listed, _ = json.JSONDecoder().raw_decode(host.ctl("releases shop -o json", limit=15, quiet=True).text)
    except ValueError:
        return {}
    return {version["file"]: version["number"] for version in listed["releases"]}


def stored_secret(host: Host) -> str | None:
    file = Path(host.state, "replicas.json")
    found = file.exists() and re.search(r'"name":\s*"K",\s*"value":\s*"([^"]*)"', file.read_text())
    return base64.b64decode(found[1]).decode() if found else None


def check_once() -> None:
    if overlaps := events("twice"):
        raise Violation(f"once: {overlaps}")
    # One run may be late, so only three runs within one period prove a repetition.
    periods = [event.time // JOB_PERIOD for event in events("job")]
    if any(first == third for first, third in zip(periods, periods[2:])):
        raise Violation("once: the job was repeated")
