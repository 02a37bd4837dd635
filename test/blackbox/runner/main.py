"""The command line of test/blackbox/run: it selects the jobs, runs them in parallel, and prints the results."""

import argparse
import io
import os
import shlex
import shutil
import signal
import sys
import textwrap
import time
from collections import Counter
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from pathlib import Path

from .execute import Result, can_isolate, cancelled, run_job
from .jobs import CASES, CONFORMANCE, ROOT, Job, Kind, can_import, find_jobs
from .schedule import START_INTERVAL, Limits, Load, start_order

# If more jobs than this fail, the load of the machine is not the cause, and --retry does not run them again.
MAX_RETRIES = 20

# The summary quotes at most this many lines of all failure texts together, so that it fits into the end of a log.
MAX_QUOTED_LINES = 24


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="test/blackbox/run",
        description="Runs black-box tests against the programs in bin/, or against $SUPERVISORD and $SUPERVISORCTL.",
        epilog="The exit status is 0 if no test failed and at least one passed.",
    )
    add = parser.add_argument
    add("paths", nargs="*", type=Path, metavar="PATH", help="files and folders to run (default: all suites and cases)")
    add("-k", dest="keyword", default="", help='run only the tests whose id, "FILE::Class.method", contains KEYWORD')
    add("-j", dest="jobs", type=int, default=8, help="cases at once; the suites scale with it (default: 8)")
    add("-v", dest="verbose", action="store_true", help="print a line for each test")
    add("--list", action="store_true", help="print the ids of the tests, and run nothing")
    add("--peer", action="store_true", help="test the real Supervisor, and the real Supvisors if it is installed")
    add("--retry", action="store_true", help="repeat once, alone, what timed out or could not be set up")
    add("--short", action="store_true", help="leave out the cases that take a minute or more")
    arguments = parser.parse_args()
    if arguments.jobs < 1:
        parser.error("-j must be at least 1")
    return arguments


def select_programs(peer: bool) -> None:
    """Sets $SUPERVISORD and $SUPERVISORCTL, and exits if one of the programs is missing."""
    if peer:
        os.environ.update(SUPERVISORD="/usr/bin/supervisord", SUPERVISORCTL="/usr/bin/supervisorctl")
    for variable, name in ("SUPERVISORD", "supvisors"), ("SUPERVISORCTL", "supervisorctl"):
        program = os.environ.get(variable) or str(ROOT / "bin" / name)
        found = shutil.which(program)
        if not found:
            sys.exit(f"{program} is missing: run {'sudo apt-get install supervisor' if peer else 'make build'}")
        os.environ[variable] = os.path.abspath(found)


def peer_suites() -> list[Path]:
    if can_import("/usr/bin/python3", "supvisors.plugin"):
        return [CONFORMANCE / "supervisor", CONFORMANCE / "cluster"]
    print(
        "Skipping test/blackbox/conformance/cluster: /usr/bin/python3 cannot import Supvisors. Install 0.19, or set PYTHONPATH."
    )
    return [CONFORMANCE / "supervisor"]


def last_line(text: str) -> str:
    return text.strip().rpartition("\n")[2][:300]


def count_outcomes(results: list[Result]) -> str:
    counts = Counter(result.outcome for result in results)
    return f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped"


def has_failure(results: list[Result]) -> bool:
    return any(result.outcome == "failed" for result in results)


def may_retry(results: list[Result]) -> bool:
    """Reports whether a job has failed without any wrong result."""
    return has_failure(results) and all(result.retryable for result in results if result.outcome == "failed")


def run_jobs(jobs: list[Job], limits: Limits, verbose: bool) -> dict[Job, list[Result]]:
    """Runs jobs in parallel. It prints each failure at once, and a line for each file when its last job ends."""
    results: dict[Job, list[Result]] = {}
    started: dict[Path, float] = {}
    waiting = start_order(jobs)
    running: dict[Future[list[Result]], Job] = {}
    load = Load()

    pool = ThreadPoolExecutor(limits.total)
    try:
        while waiting or running:
            if job := limits.next_job(waiting, list(running.values()), load.sample()):
                waiting.remove(job)
                started.setdefault(job.path, time.monotonic())
                running[pool.submit(run_job, job, limits.isolate)] = job
            done = wait(running, START_INTERVAL, FIRST_COMPLETED).done
            if not done:
                continue
            future = done.pop()
            job = running.pop(future)
            results[job] = future.result()
            for result in results[job]:
                if result.outcome == "failed":
                    print(f"--- FAIL: {result.id}\n{textwrap.indent(result.text[-4000:].strip(), '    ')}")
                elif verbose and job.kind is not Kind.CASE:
                    print(f"--- {result.outcome}: {result.id}")
            siblings = [other for other in jobs if other.path == job.path]
            if all(other in results for other in siblings):
                of_file = [result for other in siblings for result in results[other]]
                print_file(job, of_file, time.monotonic() - started[job.path])
    except BaseException:
        cancelled.set()
        raise
    finally:
        pool.shutdown(cancel_futures=True)
    return results


def print_file(job: Job, results: list[Result], seconds: float) -> None:
    word = "FAIL" if has_failure(results) else "ok" if any(r.outcome == "passed" for r in results) else "skip"
    detail = last_line(results[0].text) if job.kind is Kind.CASE else count_outcomes(results)
    print(f"{word:4} {job.file} ({seconds:.0f} s): {detail}")


def print_summary(results: list[Result], flaky: list[Result], seconds: float) -> None:
    skipped = [result for result in results if result.outcome == "skipped"]
    for reason in sorted({last_line(result.text) for result in skipped}):
        print(f"\nskipped, {reason}:", *(r.id for r in skipped if last_line(r.text) == reason), sep="\n  ")
    if flaky:
        print("\nflaky, failed beside other tests and passed alone:", *(result.id for result in flaky), sep="\n  ")
    if has_failure(results):
        print_failures([result for result in results if result.outcome == "failed"])
    print(f"\n{count_outcomes(results)} in {seconds // 60:.0f}m{seconds % 60 // 1:02.0f}s")


def print_failures(failures: list[Result]) -> None:
    """Prints the command for each failed test, and the last lines of its failure text."""
    count = max(1, MAX_QUOTED_LINES // len(failures))
    print("\nfailed:")
    for result in failures:
        print(f"  {rerun_command(result)}")
        lines = [line for line in result.text.splitlines() if line.strip()]
        for line in lines[-count:]:
            print(f"      {line[:300]}")


def rerun_command(result: Result) -> str:
    file, _, test = result.id.partition("::")
    is_test = test.replace(".", "_").isidentifier()  # A fixture cannot be selected.
    return shlex.join(["test/blackbox/run", file, "-k", test] if is_test else ["test/blackbox/run", file])


def run_all() -> int:
    arguments, start = parse_arguments(), time.monotonic()
    if not arguments.list:
        os.environ.pop("SUDO_UID", None)  # Otherwise "supvisors import" runs programs as the caller of sudo.
        select_programs(arguments.peer)
    paths = [path.resolve() for path in arguments.paths] or (peer_suites() if arguments.peer else [CONFORMANCE, CASES])
    jobs = [job for job in find_jobs(paths, arguments.keyword) if not (arguments.short and job.is_long_case)]
    if not jobs:
        sys.exit("no test matches: test/blackbox/run --list prints the ids of all tests")
    if arguments.list:
        print(*(test for job in jobs for test in job.ids), sep="\n")
        return 0

    # The real Supvisors does not recognize itself by a loopback address, which is all that an isolated network has.
    isolate = not arguments.peer and can_isolate()
    if not isolate and any(job.kind is Kind.CASE for job in jobs):
        print("The cases share ports and run one at a time. With root and iproute2, each gets a network of its own.")
    results = run_jobs(jobs, Limits(arguments.jobs, isolate), arguments.verbose)

    flaky = []
    failed = [job for job in results if may_retry(results[job])]
    if arguments.retry and 0 < len(failed) <= MAX_RETRIES:
        print("\nRunning what timed out or could not be set up once more, alone.")
        for job, again in run_jobs(failed, Limits(1, isolate), arguments.verbose).items():
            failures = {result.id for result in results[job] if result.outcome == "failed"}
            if not has_failure(again):
                if failures <= {result.id for result in again if result.outcome == "skipped"}:
                    continue  # A skip does not make up for a failure.
                flaky += [result for result in results[job] if result.outcome == "failed"]
            results[job] = again

    final = [result for job in jobs for result in results[job]]
    print_summary(final, flaky, time.monotonic() - start)
    return 0 if any(result.outcome == "passed" for result in final) and not has_failure(final) else 1


def main() -> int:
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)
    # Handlers, unlike ignored signals, are not inherited. So the jobs can be interrupted even in a background job.
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, signal.default_int_handler)
    try:
        return run_all()
    except KeyboardInterrupt:
        print("interrupted", file=sys.stderr)
        return 130
