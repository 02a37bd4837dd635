"""Performs the operations of a setup, and measures their CPU time."""

import re
import time
from dataclasses import dataclass

from benchlib import Results, Target
from machine import profile
from width.node import Failure, Node, is_supervisor
from width.operations import Operation, Setup
from width.table import Sample, Table

REPEATS = 5
REPEAT_CPU_SECONDS = 3  # An operation is not repeated once it has used this much in all.
SETTLE_SECONDS = 3


def settle(node: Node) -> None:
    """Waits until the daemon uses less than 1% of a core, so that work after a reply counts for the right operation."""
    deadline = time.monotonic() + SETTLE_SECONDS
    while time.monotonic() < deadline:
        before = node.cpu_seconds()
        time.sleep(0.1)
        if node.cpu_seconds() - before < 0.001:
            return


@dataclass
class Meter:
    """Adds the selected operations to a table, and reports their failures to the results."""

    table: Table
    results: Results
    selection: re.Pattern[str]
    profile_folder: str | None

    def play(self, target: Target, size: int, setup: Setup) -> None:
        operations = setup.operations
        if is_supervisor(target):
            operations = [operation for operation in operations if operation.in_supervisor and setup.in_supervisor]
        if not any(map(self.is_selected, operations)):
            return
        node = Node(target, setup.sections, setup.daemon_options)
        try:
            for name, text in setup.files.items():
                node.write(name, text)
            for operation in operations:
                try:
                    self.perform(node, size, operation)
                except Exception as error:
                    reason = f"{type(error).__name__}: {error}"[:400]
                    self.results.failed(target, f"{self.table.scenario} {size}, {operation.name}: {reason}")
                    self.table.add_failure(operation, target.name, size)
                    if operation.required:
                        return
        finally:
            node.close()

    def is_selected(self, operation: Operation) -> bool:
        return self.selection.search(operation.name) is not None

    def perform(self, node: Node, size: int, operation: Operation) -> None:
        if not self.is_selected(operation):
            if operation.required:
                self.sample(node, size, operation)
            return
        used = 0.0
        # A second profile would replace the first.
        for _ in range(REPEATS if operation.repeats and not self.profile_folder else 1):
            sample = self.sample(node, size, operation)
            self.table.add(operation, node.target.name, size, sample)
            used += sample.daemon_seconds + sample.client_seconds
            if used > REPEAT_CPU_SECONDS:
                return

    def sample(self, node: Node, size: int, operation: Operation) -> Sample:
        if operation.prepare:
            operation.prepare(node)
            settle(node)
        # A launch has no process yet to which perf could attach.
        folder = self.profile_folder if self.is_selected(operation) and node.is_running() else None
        name = re.sub(r"\W+", "-", f"{self.table.scenario} {size} {node.target.name} {operation.name}")
        with profile(folder, name, *(["-p", str(node.daemon.pid)] if folder else [])):
            if folder:
                time.sleep(1)  # This gives perf time to attach.
            before = node.cpu_seconds()
            reply = operation.run(node)
            if not operation.timed:
                settle(node)
            used = node.cpu_seconds() - before
        if not node.is_running():
            raise Failure(f"the daemon has ended: {node.daemon.tail()}")
        return Sample(used, reply.client_seconds, len(reply.output), reply.note)
