"""Draws a history from a seed. The seed fixes the set and the events, but not where the cluster places a process."""

import random
from dataclasses import replace

from .script import ABSENCES, HOSTS, NEW_FEATURES, Line, Script

# Each feature is in a set with this probability.
FEATURE_SHARES = {
    "pins": 0.55,
    "steps": 0.6,
    "mount": 0.25,
    "scopes": 0.4,
    "quorum": 0.25,
    "depends": 0.2,
    "restore-state": 0.35,
}
STRATEGIES = ("restart-process", "restart-process", "restart-process", "restart-application", "")

# The application with rules appears most often, because it is the main job.
NAMES = (
    *("shop", "shop", "shop:*", "shop:db", "shop:db", "shop:api"),
    *("all", "all", "agent", "proxy", "worker", "worker:*", "worker:worker_1", "billing", "backup"),
)
SUPVISORS_NAMES = ("shop", "shop", "shop:db", "shop:api")
EDITABLE = ("agent", "worker", "worker", "billing", "db", "api")
BREAKABLE = ("agent", "worker", "api")
CRASHING = ("agent", "worker", "billing", "db", "api")


class Author:
    """Writes the lines of one history, and tracks enough of its course to keep the commands sensible."""

    def __init__(self, seed: int) -> None:
        self.dice = random.Random(f"history {seed}")
        self.lines: list[Line] = []
        self.absent: set[str] = set()  # These hosts take no command.
        self.drained: set[str] = set()
        self.stopped: list[tuple[str, str]] = []  # the hosts and names of the stops that no start has undone

    def add(self, host: str, text: str, next_after: float | None = None) -> None:
        self.lines.append(Line(host=host, words=tuple(text.split()), next_after=next_after))

    def continue_after(self, seconds: float) -> None:
        self.lines[-1] = replace(self.lines[-1], next_after=seconds)

    def draw_host(self) -> str:
        return self.dice.choice([host for host in HOSTS if host not in self.absent])

    def draw_features(self) -> frozenset[str]:
        features = {feature for feature, share in FEATURE_SHARES.items() if self.dice.random() < share}
        features.add(self.dice.choice(STRATEGIES))
        return frozenset(features - {""})

    def add_process_command(self) -> None:
        host = self.draw_host()
        verb = self.dice.choice(["stop", "stop", "restart", "restart", "restart", "start"])
        has_supvisors_spelling = self.dice.random() < 0.25
        name = self.dice.choice(SUPVISORS_NAMES if has_supvisors_spelling else NAMES)
        if self.stopped and self.dice.random() < 0.45:
            verb = "start"
            stop_host, name = self.stopped.pop(self.dice.randrange(len(self.stopped)))
            if name in ("all", "agent") and stop_host not in self.absent:
                host = stop_host
        if name == "proxy":
            host, name = ("n2", name) if "n2" not in self.absent else (host, "agent")
        if verb == "stop":
            self.stopped.append((host, name))
        if has_supvisors_spelling and name in SUPVISORS_NAMES:
            strategy = "" if verb == "stop" else self.dice.choice(["CONFIG", "LESS_LOADED"])
            self.add(host, f"{verb}_{'application' if name == 'shop' else 'process'} {strategy} {name}")
        else:
            self.add(host, f"{verb} {name}")

    def add_scale(self) -> None:
        self.add(self.draw_host(), f"scale worker={self.dice.randint(1, 4)}")

    def add_drain(self) -> None:
        if self.drained:
            self.add(self.draw_host(), f"undrain {self.drained.pop()}")
            return
        target = self.draw_host()
        self.drained.add(target)
        self.add(self.draw_host(), f"drain {target}")

    def add_apply(self) -> None:
        change = self.dice.choice(["edit", "edit", "edit", "rename", "rename", "broken", "wrong-folder", "--back"])
        if change == "--back" and not any(line.verb == "apply" for line in self.lines):
            change = "edit"
        programs = {"edit": EDITABLE, "broken": BREAKABLE}.get(change, ("",))
        self.add(self.draw_host(), f"apply {change} {self.dice.choice(programs)}")
        if change == "wrong-folder":
            self.add(self.draw_host(), "apply --back")

    def add_crash(self) -> None:
        self.add("", f"crash {self.dice.choice(CRASHING)} {self.dice.choice([2, 4, 15])}")

    def add_upgrade(self) -> None:
        self.add(self.draw_host(), "upgrade")

    def add_absence(self) -> None:
        """Takes a host away, and brings it back. Sometimes a command or a second absence falls in between."""
        host = self.draw_host()
        kind = self.dice.choice(["shutdown", "shutdown", "power-cut", "kill", "cut", "cut"])
        if self.absent:
            kind = self.dice.choice(["shutdown", "power-cut"])
        elif self.drained and self.dice.random() < 0.7:
            host, kind = min(self.drained), "shutdown"
        self.add(host, kind)
        if kind != "cut":
            self.absent.add(host)
        if self.dice.random() < 0.5:
            self.continue_after(self.dice.choice([1, 5, 20, 40, 65]))
        else:
            if self.dice.random() < 0.25:
                self.continue_after(self.dice.choice([1, 3, 8]))
            is_only_absence = not self.absent - {host} and kind != "cut"
            if is_only_absence and self.dice.random() < 0.2:
                self.add_absence()
            else:
                self.add_process_command()
        self.absent.discard(host)
        self.add(host, "return")

    def add_blackout(self) -> None:
        """Takes all hosts down, and boots them one after the other."""
        kind = self.dice.choice(["power-cut", "shutdown"])
        for host in HOSTS:
            self.add(host, kind, next_after=0)
        self.continue_after(5)
        for host in self.dice.sample(HOSTS, len(HOSTS)):
            self.add(host, "return", next_after=self.dice.choice([0, 0, 3]))
        self.lines[-1] = replace(self.lines[-1], next_after=None)

    def add_event(self) -> None:
        weights = {
            self.add_process_command: 38,
            self.add_absence: 25,
            self.add_apply: 15,
            self.add_drain: 8 + 10 * len(self.drained),
            self.add_scale: 4,
            self.add_crash: 5,
            self.add_upgrade: 3,
            self.add_blackout: 2,
        }
        may_overlap = bool(self.lines) and self.lines[-1].verb != "return"
        if may_overlap and self.dice.random() < 0.25:
            self.continue_after(self.dice.choice([0.5, 1, 2, 3]))
        self.dice.choices(list(weights), list(weights.values()))[0]()


def generate(seed: int) -> Script:
    author = Author(seed)
    features = author.draw_features()
    for _ in range(author.dice.randint(6, 10)):
        author.add_event()
    features |= {feature for feature in sorted(NEW_FEATURES, reverse=True) if author.dice.random() < 0.5}
    return Script(features=features, lines=tuple(author.lines))


def add_upgrades(script: Script, seed: int) -> Script:
    """Returns the same history for hosts that begin with the last release, and are upgraded one by one."""
    dice = random.Random(f"upgrades {seed}")
    absent: set[str] = set()
    calm_positions = [0]
    for position, line in enumerate(script.lines, 1):
        if line.verb == "return":
            absent.discard(line.host)
        elif line.verb in ABSENCES:
            absent.add(line.host)
        if not absent and line.next_after is None:
            calm_positions.append(position)
    lines = list(script.lines)
    # The upgrades come early, so that the new build has to cope with what the release has left.
    positions = sorted(dice.choices(calm_positions[:3], k=len(HOSTS)))
    for position, host in reversed(list(zip(positions, HOSTS))):
        lines.insert(position, Line(host=host, words=("upgrade",)))
    return Script(features=script.features - NEW_FEATURES, lines=tuple(lines), starts_on_release=True)
