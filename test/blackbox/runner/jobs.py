"""Finds the tests and divides them into jobs. A job is what one process runs."""

import enum
import functools
import json
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
CONFORMANCE = ROOT / "test" / "blackbox" / "conformance"
CASES = ROOT / "test" / "blackbox" / "cases"
WORKER = Path(__file__).with_name("worker.py")

# Tests that start their own daemon share a process in batches of this size.
BATCH = 3


class Kind(enum.Enum):
    DAEMON = enum.auto()  # some tests of one class, which use a single daemon at a time
    CLUSTER = enum.auto()  # the tests of one file, which may share a cluster and depend on their order
    CASE = enum.auto()  # a script


@dataclass(frozen=True)
class Job:
    kind: Kind
    path: Path
    tests: tuple[str, ...] = ()  # "Class.method"; a case has none
    heavy: bool = False  # whether the job puts load on the machine

    @property
    def file(self) -> str:
        return str(self.path.relative_to(ROOT))

    @property
    def ids(self) -> list[str]:
        return [f"{self.file}::{test}" for test in self.tests] or [self.file]

    @property
    def timeout(self) -> int:
        if self.kind is Kind.CASE:
            return max(240, 25 * self.weight)
        return 900 if self.kind is Kind.CLUSTER else 120 + 60 * len(self.tests)

    @property
    def is_long_case(self) -> bool:
        """Reports whether the job is a case that takes a minute or more."""
        return self.kind is Kind.CASE and self.weight >= 6

    @property
    def weight(self) -> int:
        """Returns N of a line "# weight: N", which is roughly the duration in tens of seconds."""
        found = re.search(r"^# weight: (\d+)", self.path.read_text(), re.MULTILINE)
        return int(found[1]) if found else {Kind.CLUSTER: 3}.get(self.kind, 0)


def python_for(path: Path) -> str:
    """Returns the interpreter for a file of a suite."""
    return python_with_zmq() if is_cluster_suite(path) else sys.executable


@functools.cache
def python_with_zmq() -> str:
    """Returns the system's Python if only that has the zmq module, which some cluster tests need."""
    return next(
        (python for python in (sys.executable, "/usr/bin/python3") if can_import(python, "zmq")), sys.executable
    )


def can_import(python: str, module: str) -> bool:
    command = [python, "-c", f"import {module}"]
    return Path(python).exists() and subprocess.run(command, cwd="/", capture_output=True).returncode == 0


def is_cluster_suite(path: Path) -> bool:
    return path.parent.name.startswith("cluster")


def case_job(path: Path) -> Job:
    """Returns the job of a case. A line "# heavy" marks a case that keeps a core busy."""
    return Job(Kind.CASE, path, heavy="# heavy" in path.read_text().splitlines())


def find_jobs(paths: list[Path], keyword: str) -> list[Job]:
    """Returns the jobs for the tests in the given files and folders whose id contains the keyword."""
    suites = sorted(CONFORMANCE.glob("*/test_*.py"))
    cases = sorted(file for file in CASES.glob("*/**/[!_]*") if file.suffix in (".py", ".sh"))
    for path in paths:
        if not any(file.is_relative_to(path) for file in suites + cases):
            sys.exit(f"{path} is no suite or case, and contains none: see test/blackbox/README.md")

    def select(files: list[Path]) -> list[Path]:
        return [file for file in files if any(file.is_relative_to(path) for path in paths)]

    case_jobs = [case_job(file) for file in select(cases)]
    return suite_jobs(select(suites), keyword) + [job for job in case_jobs if keyword in job.file]


def suite_jobs(files: list[Path], keyword: str) -> list[Job]:
    with tempfile.NamedTemporaryFile("r") as output:
        if subprocess.run([sys.executable, WORKER, "list", output.name, *files]).returncode != 0:
            sys.exit("a suite cannot be imported: see the error above")
        classes = json.load(output)

    jobs = []
    for file in files:
        for cls in classes[str(file)]:
            cls["tests"] = [test for test in cls["tests"] if keyword in f"{file.relative_to(ROOT)}::{test}"]
        selected = [cls for cls in classes[str(file)] if cls["tests"]]
        if selected and is_cluster_suite(file):
            jobs.append(Job(Kind.CLUSTER, file, tuple(test for cls in selected for test in cls["tests"])))
            continue
        for cls in selected:
            tests = tuple(cls["tests"])
            size = len(tests) if cls["shares_daemon"] else BATCH
            jobs += [Job(Kind.DAEMON, file, tests[i : i + size], cls["heavy"]) for i in range(0, len(tests), size)]
    return jobs
