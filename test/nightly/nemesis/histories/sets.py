"""The versions of the site's set, and their files."""

from dataclasses import dataclass, replace
from pathlib import Path

from .script import HOSTS

JOB_PERIOD = 4
WORKERS = 2
STEPS = ("mount", "migrate")
MANAGED = ("db", "api")  # the services of the application shop, in their start order
REPLICATED = ("worker", "billing")  # the services with replicas
PREPARATION = "schema"  # the program that the prepare_once of worker runs
DEPENDENTS = ("worker", "proxy")  # With the feature "depends", these programs depend on shop:db.

LAUNCHER = "launch"  # the name of the start script without exec, beside the script of the programs

FIRST_EDITION = "v1"
BROKEN = "broken"  # A program of this edition cannot start.


@dataclass(frozen=True)
class Version:
    """One content of the folder. Each program gets its edition as an argument, and records it."""

    edits: tuple[tuple[str, str], ...] = ()  # pairs of a program and its edition, oldest first
    exclusive: str = "billing"  # the name of the exclusive program
    is_wrong_folder: bool = False  # The wrong folder has only the program "other".

    def edition(self, program: str) -> str:
        return dict(self.edits).get(program, FIRST_EDITION)

    def edited(self, program: str, edition: str) -> "Version":
        return replace(self, edits=(*self.edits, (program, edition)))


def allowed_hosts(program: str, features: frozenset[str]) -> tuple[str, ...]:
    if program == "proxy":
        return ("n2",)
    if "pins" in features:
        return {"db": ("n1",), "mount": ("n1",), "api": ("n2", "n3")}.get(program, HOSTS)
    return HOSTS


def start_order(features: frozenset[str]) -> list[str]:
    """Returns the programs of the application shop. All but the last are required."""
    has_step = {"mount": "mount" in features, "migrate": "steps" in features}
    return [program for program in ("mount", "db", "migrate", "api") if has_step.get(program, True)]


def preparation_edition(worker_edition: str, features: frozenset[str]) -> str:
    """Returns the edition of the prepare_once that belongs to an edition of worker."""
    return BROKEN if worker_edition == BROKEN and "prepare-fails" in features else f"for-{worker_edition}"


def format_sections(version: Version, features: frozenset[str], script: Path) -> str:
    def section(program: str, kind: str, *options: str, name: str = "") -> str:
        launcher = f"{script.with_name(LAUNCHER)} " if "no-exec" in features and program in REPLICATED else ""
        command = f"command={launcher}{script} {program} {version.edition(program)} {kind}"
        if "depends" in features and program in DEPENDENTS:
            options = (*options, "depends_on=shop:db")
        return "\n".join([f"[program:{name or program}]", command, *options, ""])

    if version.is_wrong_folder:
        return section("other", "service")
    preparation = f"prepare_once={script} {PREPARATION} {preparation_edition(version.edition('worker'), features)} step"
    sections = [
        section("agent", "service"),
        section("proxy", "service", "nodes=n2"),
        section("worker", "service", f"replicas={WORKERS}", *[preparation] * ("prepare-once" in features)),
        section("billing", "exclusive", "replicas=1", "exclusive=true", name=version.exclusive),
        section("backup", "job", "replicas=1", f"schedule=*/{JOB_PERIOD} * * * * *"),
        f"[group:shop]\nprograms={','.join(start_order(features))}\n",
    ]
    autostart = () if "no-autostart" in features else ("autostart=false",)
    for program in start_order(features):
        if program in STEPS:
            sections.append(section(program, "step", *autostart, "autorestart=false", "startsecs=0"))
        else:
            is_exclusive = program == "db" and "quorum" in features
            sections.append(section(program, "exclusive" if is_exclusive else "service", *autostart))
    return "\n".join(sections)


def format_rules(features: frozenset[str]) -> str:
    programs = []
    for sequence, program in enumerate(start_order(features), 1):
        elements = {"start_sequence": str(sequence), "required": str(program != "api").lower()}
        if allowed_hosts(program, features) != HOSTS:
            elements["identifiers"] = ",".join(allowed_hosts(program, features))
        if program in STEPS:
            elements["wait_exit"] = "true"
        if program in STEPS and "scopes" in features:
            elements["step_scope"] = "HOST" if program == "mount" else "CLUSTER"
        if program == "db" and "quorum" in features:
            elements["partition_policy"] = "QUORUM"
        body = "".join(f"<{name}>{value}</{name}>" for name, value in elements.items())
        programs.append(f'<program name="{program}">{body}</program>\n')
    return (
        '<root><application name="shop"><start_sequence>1</start_sequence>\n'
        f"<running_failure_strategy>{failure_strategy(features)}</running_failure_strategy>\n"
        f"<programs>\n{''.join(programs)}</programs></application></root>\n"
    )


def failure_strategy(features: frozenset[str]) -> str:
    if "restart-application" in features:
        return "RESTART_APPLICATION"
    return "RESTART_PROCESS" if "restart-process" in features else "CONTINUE"


def write_folder(folder: Path, version: Version, features: frozenset[str], script: Path) -> None:
    """Writes the files of a version. Its programs run script."""
    folder.mkdir()
    (folder / "site.conf").write_text(format_sections(version, features, script))
    if not version.is_wrong_folder:
        (folder / "rules.xml").write_text(format_rules(features))
