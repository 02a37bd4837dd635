"""The description of a story: the applications with their rules, and the steps that happen to the cluster."""

from dataclasses import dataclass
from typing import Literal

NODES = ("n1", "n2", "n3")

# A service runs until it is stopped, and a broken service never reaches RUNNING. A task is a wait_exit program that
# exits as expected, and a broken task exits with an error.
Kind = Literal["service", "broken service", "task", "broken task"]

# The actions with an underscore are methods of Supvisors' XML-RPC API.
Action = Literal[
    "boot",
    "kill",
    "lose",
    "return",
    "stop_application",
    "start_application",
    "restart_application",
    "stop_process",
    "start_process",
]


@dataclass(frozen=True)
class Program:
    name: str
    kind: Kind
    numprocs: int
    identifiers: str
    start_sequence: int
    stop_sequence: int
    required: bool
    expected_loading: int
    # An empty strategy is inherited from the application.
    starting_failure_strategy: str
    running_failure_strategy: str

    @property
    def wait_exit(self) -> bool:
        return self.kind in ("task", "broken task")

    @property
    def is_broken(self) -> bool:
        return self.kind in ("broken service", "broken task")

    @property
    def processes(self) -> list[str]:
        """Returns the names of the processes, which are unique in the story."""
        return [self.name] if self.numprocs == 1 else [f"{self.name}_{index}" for index in range(self.numprocs)]


@dataclass(frozen=True)
class Application:
    name: str  # The name ends with an underscore and a number, which "#" uses.
    start_sequence: int
    distribution: str
    identifiers: str
    starting_strategy: str
    starting_failure_strategy: str
    running_failure_strategy: str
    programs: tuple[Program, ...]

    @property
    def processes(self) -> dict[str, Program]:
        return {process: program for program in self.programs for process in program.processes}

    @property
    def stays_together(self) -> bool:
        return self.distribution != "ALL_INSTANCES"

    def running_failure(self, process: str) -> str:
        return self.processes[process].running_failure_strategy or self.running_failure_strategy

    def starting_failure(self, process: str) -> str:
        return self.processes[process].starting_failure_strategy or self.starting_failure_strategy

    def allowed_nodes(self, process: str) -> list[str]:
        """Returns the nodes on which the rules allow a process, after resolving "#" and "@"."""
        program = self.processes[process]
        if self.stays_together:
            identifiers, index = self.identifiers, int(self.name.rpartition("_")[2]) - 1
        else:
            identifiers, index = program.identifiers, program.processes.index(process)
        nodes = [name for name in identifiers.split(",") if name in NODES] or list(NODES)
        if identifiers.startswith("#"):
            return [nodes[index % len(nodes)]]
        return nodes[index : index + 1] if identifiers.startswith("@") else nodes


@dataclass(frozen=True)
class Step:
    action: Action
    node: str = ""  # This node is lost, returns, or receives the request.
    application: str = ""
    process: str = ""

    @property
    def is_request(self) -> bool:
        return self.action not in ("boot", "kill", "lose", "return")

    def __str__(self) -> str:
        return " ".join(filter(None, [self.action, self.process or self.application, self.node and f"({self.node})"]))


@dataclass(frozen=True)
class Story:
    seed: int
    hosts: tuple[int, ...]  # Each of the NODES has the number of its host here. Two nodes may share a host.
    applications: tuple[Application, ...]
    steps: tuple[Step, ...]

    def host_of(self, node: str) -> int:
        return self.hosts[NODES.index(node)]
