"""Builds the cluster of a story: its hosts, its configuration files and its rules file."""

from pathlib import Path

from story import NODES, Application, Program, Story

from cluster_harness import app, group, prg, program, rules
from network import Switch
from partition_harness import Host, Net

# Each kind of program has a command and a value for startsecs. A broken service has a long startsecs, so that even a
# busy daemon notices the exit before the program counts as RUNNING.
COMMANDS = {
    "service": ("prog.sh {}", 1),
    "broken service": ("once.sh {} 0 1", 8),
    "task": ("once.sh {} 1 0", 0),
    "broken task": ("once.sh {} 1 1", 0),
}


class StoryCluster(Net):
    """Three nodes on hosts with a private network. The constructor does not start the nodes."""

    def __init__(self, story: Story) -> None:
        self.story = story
        super().__init__(
            nodes=NODES,
            programs="".join(map(_format_group, story.applications)),
            rules=rules(*map(_format_application_rules, story.applications)),
            options={"conciliation_strategy": "USER"},
            start=False,
        )
        # The original needs a name for each address. The harness mounts this file over its /etc/hosts.
        names = "".join(f"10.77.0.{host} host{host}\n" for host in set(story.hosts))
        Path(self.dir, "hosts").write_text(f"{Path('/etc/hosts').read_text()}\n{names}")

    def _wire(self, nicks: tuple[str, ...]) -> None:
        self.switch = Switch()
        machines = {host: self.switch.add(f"host{host}", f"10.77.0.{host}") for host in set(self.story.hosts)}
        for index, nick in enumerate(nicks):
            node = Host(self, nick, self.base + 2 * index, machines[self.story.host_of(nick)])
            self.nodes.append(node)
            self.by_nick[nick] = node

    @staticmethod
    def check(node: Host) -> None:
        """Skips the check of the configuration, because the original has no command for it."""


def _format_group(application: Application) -> str:
    sections = [group(application.name, *(member.name for member in application.programs))]
    for member in application.programs:
        name = member.name if member.numprocs == 1 else f"{member.name}_%(process_num)d"
        command, startsecs = COMMANDS[member.kind]
        options = {"startsecs": startsecs, "numprocs": member.numprocs, "process_name": name, "stopasgroup": "true"}
        sections.append(program(member.name, "%(here)s/" + command.format(name), **options))
    return "".join(sections)


def _format_application_rules(application: Application) -> str:
    text: str = app(
        pattern=application.name.rstrip("0123456789"),
        programs=map(_format_program_rules, application.programs),
        distribution=application.distribution,
        identifiers=application.identifiers,
        start_sequence=application.start_sequence,
        starting_strategy=application.starting_strategy,
        starting_failure_strategy=application.starting_failure_strategy,
        running_failure_strategy=application.running_failure_strategy,
    )
    return text


def _format_program_rules(member: Program) -> str:
    elements = {
        "name" if member.numprocs == 1 else "pattern": member.name,
        "identifiers": member.identifiers,
        "start_sequence": member.start_sequence,
        "stop_sequence": member.stop_sequence,
        "required": str(member.required).lower(),
        "wait_exit": str(member.wait_exit).lower(),
        "expected_loading": member.expected_loading,
        "starting_failure_strategy": member.starting_failure_strategy,
        "running_failure_strategy": member.running_failure_strategy,
    }
    return str(prg(**{name: value for name, value in elements.items() if value != ""}))
