"""Collects the measurements of one scenario, and prints their medians and ratios."""

import statistics
from dataclasses import asdict, dataclass, field

from width.operations import Operation


@dataclass
class Sample:
    daemon_seconds: float
    client_seconds: float
    output_bytes: float
    note: str

    @property
    def total_seconds(self) -> float:
        return self.daemon_seconds + self.client_seconds


@dataclass
class Row:
    """The samples and the failures of one operation, by the name of the daemon and the size."""

    operation: Operation
    samples: dict[tuple[str, int], list[Sample]] = field(default_factory=dict)
    failures: set[tuple[str, int]] = field(default_factory=set)

    def median(self, target: str, size: int) -> Sample | None:
        """Returns None if the operation has not run, or has failed even once."""
        samples = self.samples.get((target, size))
        if not samples or (target, size) in self.failures:
            return None
        return Sample(
            statistics.median(sample.daemon_seconds for sample in samples),
            statistics.median(sample.client_seconds for sample in samples),
            statistics.median(sample.output_bytes for sample in samples),
            samples[-1].note,
        )


def format_ratio(sample: Sample | None, base: Sample | None) -> str:
    """Returns the ratio of the daemons, and in brackets the ratio with their clients."""
    if not sample or not base:
        return ""
    ratio = f"{sample.daemon_seconds / base.daemon_seconds:.2f}" if base.daemon_seconds else "-"
    return f"{ratio} ({sample.total_seconds / base.total_seconds:.2f})" if base.client_seconds else ratio


@dataclass
class Table:
    scenario: str
    unit: str
    sizes: list[int]
    targets: list[str]
    rows: dict[str, Row] = field(default_factory=dict)

    def row(self, operation: Operation) -> Row:
        return self.rows.setdefault(operation.name, Row(operation))

    def add(self, operation: Operation, target: str, size: int, sample: Sample) -> None:
        self.row(operation).samples.setdefault((target, size), []).append(sample)

    def add_failure(self, operation: Operation, target: str, size: int) -> None:
        self.row(operation).failures.add((target, size))

    def export(self) -> list[dict[str, object]]:
        return [
            {"operation": name, "target": target, "size": size, **asdict(sample)}
            for name, row in self.rows.items()
            for (target, size), samples in row.samples.items()
            for sample in samples
        ]

    def format(self) -> str:
        lines = [
            ["operation", "daemon", *(f"{size:,}" for size in self.sizes), "growth", f"{self.targets[0]}/this", ""]
        ]
        for row in self.rows.values():
            present = {target for target, _ in [*row.samples, *row.failures]}
            lines += [self.cells(row, target) for target in self.targets if target in present]
        widths = [max(map(len, column)) for column in zip(*lines)]
        alignments = ["<", "<", *">" * (len(self.sizes) + 2), "<"]
        title = f"\n== {self.scenario}: CPU in ms of daemon + client, by {self.unit}. Ratios in brackets include the client."
        body = (
            "  ".join(f"{cell:{alignment}{width}}" for cell, alignment, width in zip(line, alignments, widths)).rstrip()
            for line in lines
        )
        return "\n".join([title, *body])

    def cells(self, row: Row, target: str) -> list[str]:
        """Returns one line. Its comparisons and remarks are about the last size at which the daemon has a result."""
        times = [self.format_times(row, target, size) for size in self.sizes]
        growth = share = remarks = ""
        if len(self.sizes) > 1:
            growth = format_ratio(row.median(target, self.sizes[-1]), row.median(target, self.sizes[0]))
        for size in self.sizes:
            if sample := row.median(target, size):
                remarks = self.format_remarks(row.operation, target, size, sample)
                if target != self.targets[0]:
                    share = format_ratio(row.median(self.targets[0], size), sample)
        return [row.operation.name, target, *times, growth, share, remarks]

    @staticmethod
    def format_times(row: Row, target: str, size: int) -> str:
        sample = row.median(target, size)
        if not sample:
            return "FAILED" if (target, size) in row.failures else ""
        client = f"+ {1000 * sample.client_seconds:7.1f}" if sample.client_seconds else ""
        return f"{1000 * sample.daemon_seconds:.1f} {client:9}"

    def format_remarks(self, operation: Operation, target: str, size: int, sample: Sample) -> str:
        remarks = [sample.note] if sample.note else []
        if operation.shows_rate:
            remarks.append(f"{sample.output_bytes / 1e6 / sample.total_seconds:.1f} MB for each CPU second")
        if baseline := self.rows.get(operation.baseline):
            if ratio := format_ratio(sample, baseline.median(target, size)):
                remarks.append(f"{ratio} times {operation.baseline}")
        return "; ".join(remarks)
