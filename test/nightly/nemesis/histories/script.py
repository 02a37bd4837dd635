"""The text of a history, which people can edit, replay and store as a case.

    set pins steps restart-process      the features of the set; FEATURES lists them
    start on release                    the hosts begin with the last release, and `upgrade` installs the new build
    n2 restart shop & 1.5               a command of supervisorctl, typed on n2
    n1 power-cut                        an event of a host; HOST_EVENTS lists them
    n1 return                           the host boots, its daemon starts, or its link heals
    n3 apply edit worker                `apply` of a new version; CHANGES lists the kinds
    crash worker 15                     the program crashes, and cannot start for 15 s

After a line, the site comes to rest and is judged. With `& SECONDS`, the next line begins after that time instead, even
if this line has not ended. Every line makes sense without the others: a command for a host that is down is skipped, and
all hosts return at the end. The name `billing` stands for the exclusive program, also after a rename.
"""

from dataclasses import dataclass, replace

HOSTS = ("n1", "n2", "n3")

FEATURES = {
    "pins": "shop:db and shop:mount may run only on n1, and shop:api only on n2 and n3",
    "steps": "the required step shop:migrate runs between shop:db and shop:api",
    "mount": "the required step shop:mount runs before shop:db",
    "scopes": "the steps have a step_scope, if all daemons know that element",
    "quorum": "shop:db has the partition policy QUORUM",
    "depends": "worker and proxy depend on shop:db",
    "restore-state": "all nodes have restore_state=true",
    "restart-process": "shop has the running failure strategy RESTART_PROCESS",
    "restart-application": "shop has the running failure strategy RESTART_APPLICATION",
    "no-exec": "a script starts worker and billing without exec, and passes no signal on",
    "no-autostart": "the programs of shop omit autostart=false",
    "prepare-once": "worker has a prepare_once",
    "prepare-fails": "that prepare_once fails if worker is broken",
}

# The last release cannot play these features, so it plays a history without them.
NEW_FEATURES = frozenset({"no-exec", "no-autostart", "prepare-once", "prepare-fails"})

# A host is absent from one of these events until its return. Only "kill" leaves its programs without a daemon.
ABSENCES = ("shutdown", "power-cut", "kill", "cut")
HOST_EVENTS = (*ABSENCES, "return", "upgrade")

CHANGES = ("edit", "rename", "broken", "wrong-folder", "--back")

START_ON_RELEASE = "start on release"


@dataclass(frozen=True)
class Line:
    host: str  # This is empty for a crash.
    words: tuple[str, ...]
    next_after: float | None = None  # If this is None, the site comes to rest before the next line.

    @property
    def verb(self) -> str:
        return self.words[0]

    def __str__(self) -> str:
        overlap = "" if self.next_after is None else f" & {self.next_after:g}"
        return " ".join([self.host, *self.words]).strip() + overlap


@dataclass(frozen=True)
class Script:
    features: frozenset[str]
    lines: tuple[Line, ...]
    starts_on_release: bool = False

    def __str__(self) -> str:
        header = [" ".join(["set", *(feature for feature in FEATURES if feature in self.features)])]
        if self.starts_on_release:
            header.append(START_ON_RELEASE)
        return "\n".join([*header, *map(str, self.lines)])

    def for_release(self) -> "Script":
        """Returns the same history for the last release. Each `upgrade` then replaces a daemon by the same binary."""
        return replace(self, features=self.features - NEW_FEATURES, starts_on_release=False)


def parse_line(text: str) -> Line:
    event, _, pause = text.partition("&")
    next_after = float(pause) if pause else None
    first, *words = event.split()
    if first == "crash":
        if len(words) != 2 or not words[1].isdigit():
            raise ValueError("write crash PROGRAM SECONDS")
        return Line(host="", words=(first, *words), next_after=next_after)
    if first not in HOSTS or not words:
        raise ValueError(f"write crash, or one of the hosts {', '.join(HOSTS)} and a command")
    if words[0] == "apply" and not set(words[1:2]) & set(CHANGES):
        raise ValueError(f"apply needs one of {', '.join(CHANGES)}")
    return Line(host=first, words=tuple(words), next_after=next_after)


def parse(text: str) -> Script:
    """Reads a history. It raises ValueError with the number of a wrong line."""
    features: set[str] = set()
    lines = []
    starts_on_release = False
    for number, raw in enumerate(text.splitlines(), 1):
        words = raw.partition("#")[0].split()
        try:
            if words[:1] == ["set"]:
                features.update(words[1:])
                if not features <= FEATURES.keys():
                    raise ValueError(f"the features of a set are {', '.join(FEATURES)}")
            elif words == START_ON_RELEASE.split():
                starts_on_release = True
            elif words:
                lines.append(parse_line(" ".join(words)))
        except ValueError as error:
            raise ValueError(f"line {number}: {raw.strip()}: {error}") from None
    return Script(features=frozenset(features), lines=tuple(lines), starts_on_release=starts_on_release)
