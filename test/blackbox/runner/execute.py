"""Runs one job in a child process and collects its results."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from .jobs import ROOT, WORKER, Job, Kind, python_for

# A case exits with this status if it cannot be tried on this machine. The convention is that of Automake.
EXIT_SKIPPED = 77

# A case exits with this status, 75, if it timed out or could not be set up.
EXIT_RETRYABLE = os.EX_TEMPFAIL

# This prefix gives a command a network of its own. Tests listen on fixed ports below 50000, so the kernel must take
# the local ports of clients from above.
ISOLATE = [
    *("unshare", "--net", "sh", "-c"),
    'ip link set lo up && echo 50000 65535 >/proc/sys/net/ipv4/ip_local_port_range && exec "$@"',
    "sh",
]

# A job that is interrupted has this many seconds to stop its daemons.
GRACE = 30

# A failure quotes this many characters of a race report, which begins with the two conflicting accesses.
MAX_RACE_REPORT = 3500

# The runner sets this event to end all jobs.
cancelled = threading.Event()


@dataclass(frozen=True)
class Result:
    id: str
    outcome: Literal["passed", "failed", "skipped"]
    text: str = ""  # what a case printed, the traceback of a failure, or the reason for a skip
    retryable: bool = False  # whether the test failed without a verdict: it timed out or could not be set up


def can_isolate() -> bool:
    return bool(shutil.which("unshare")) and subprocess.run([*ISOLATE, "true"], capture_output=True).returncode == 0


def run_job(job: Job, isolate: bool) -> list[Result]:
    prefix = ISOLATE if isolate else []
    return [run_case(job, prefix)] if job.kind is Kind.CASE else run_tests(job, prefix)


def run_case(job: Job, prefix: list[str]) -> Result:
    source = job.path.read_text()
    if not os.access(job.path, os.X_OK):
        return Result(job.file, "failed", f"the case is not executable: chmod +x {job.file}")
    # Bash goes on after a failed ".". The case would then lack its folder, and write to / instead.
    for library in re.findall(r'\. "\$\(dirname "\$0"\)/([^"]+)"', source):
        if not (job.path.parent / library).exists():
            return Result(job.file, "failed", f"{library} is not beside the case: the libraries are in ../")
    for need in " ".join(re.findall(r"^# needs: (.*)", source, re.MULTILINE)).split():
        if not (os.geteuid() == 0 if need == "root" else shutil.which(need)):
            return Result(job.file, "skipped", f"needs {need}")

    command = [str(job.path)]
    if job.path.suffix == ".py":
        interpreter = source.partition("\n")[0].removeprefix("#!").split()
        command = [*interpreter, str(WORKER), "case", *command]
    # A binary with the race detector writes its reports to a folder that every user can reach.
    with (
        tempfile.TemporaryDirectory(prefix="case-", ignore_cleanup_errors=True) as folder,
        tempfile.TemporaryDirectory(prefix="races-", dir="/tmp") as races,
    ):
        os.chmod(folder, 0o755)  # Some cases run programs as other users.
        os.chmod(races, 0o1777)
        race_options = f"log_path={races}/report atexit_sleep_ms=0"
        variables = {"TMPDIR": folder, "GORACE": race_options}
        status, output = run_process([*prefix, *command], variables, job.timeout)
        report = next(Path(races).iterdir(), None)
        if report:
            text = report.read_text(errors="replace")[:MAX_RACE_REPORT]
            return Result(job.file, "failed", f"{output}\n{text}\nthe race detector has reported a data race")
    if status in (0, EXIT_SKIPPED):
        return Result(job.file, "passed" if status == 0 else "skipped", output)
    return Result(job.file, "failed", output, retryable=status in (None, EXIT_RETRYABLE))


def run_tests(job: Job, prefix: list[str]) -> list[Result]:
    with tempfile.NamedTemporaryFile("r") as report:
        command = [*prefix, python_for(job.path), str(WORKER), "run", report.name, str(job.path), *job.tests]
        status, output = run_process(command, {}, job.timeout)
        rows = [json.loads(line) for line in report if line.endswith("\n")]

    results: dict[str, Result] = {}
    for row in rows:
        result = Result(f"{job.file}::{row['name']}", row["outcome"], row["text"], row["retryable"])
        counts = result.outcome == "failed" or not row["is_fixture"]
        if counts and (result.id not in results or results[result.id].outcome != "failed"):
            results[result.id] = result
        elif result.outcome == "failed":
            # Subtests and cleanups can fail a test several times. One wrong result among them is final.
            first = results[result.id]
            text = f"{first.text}\n{result.text}"
            results[result.id] = Result(result.id, "failed", text, first.retryable and result.retryable)

    # A test has no result of its own if a fixture skipped it or failed, or if the worker ended early.
    skips = [row["text"] for row in rows if row["is_fixture"] and row["outcome"] == "skipped"]
    failed = status != 0 or any(result.outcome == "failed" for result in results.values())
    retryable = status is None or (status == 0 and any(row["is_fixture"] and row["retryable"] for row in rows))
    for test in job.ids:
        if skips and not failed:
            results.setdefault(test, Result(test, "skipped", skips[0]))
        else:
            results.setdefault(test, Result(test, "failed", f"the test did not run to its end\n{output}", retryable))
    if status != 0 and not any(result.outcome == "failed" for result in results.values()):
        results[job.file] = Result(job.file, "failed", f"the worker failed after its last test\n{output}")
    return list(results.values())


def run_process(command: list[str], variables: dict[str, str], timeout: int) -> tuple[int | None, str]:
    """Returns the exit status and the output of a command. The status is None if it had to be interrupted."""
    with tempfile.TemporaryDirectory(prefix="output-") as folder:
        stdout, stderr = Path(folder, "stdout"), Path(folder, "stderr")
        with stdout.open("w") as out, stderr.open("w") as err:
            # A test must not reach the clusters that the user has logged in to.
            inherited = {name: value for name, value in os.environ.items() if name != "SUPVISORS_LOGIN"}
            process = subprocess.Popen(
                command,
                cwd=ROOT,
                env={**inherited, "XDG_CONFIG_HOME": folder, **variables},
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=err,
                start_new_session=True,
            )
        deadline = time.monotonic() + timeout
        while process.poll() is None and time.monotonic() < deadline and not cancelled.is_set():
            time.sleep(0.05)
        status = process.poll()
        stop_group(process)
        # The verdict of a case is the last line of its standard output, so that comes last.
        output = stderr.read_text(errors="replace") + stdout.read_text(errors="replace")
    return status, output.strip() if status is not None else f"{output}\ninterrupted: the limit is {timeout} s".strip()


def stop_group(process: subprocess.Popen[bytes]) -> None:
    """Interrupts a process that still runs, lets it clean up, and kills what is left of its process group."""
    with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGINT)
            process.wait(GRACE)
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()
