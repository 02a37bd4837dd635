#!/usr/bin/env -S python3 -B
"""Plays generated stories on Python Supvisors 0.19 and on ours, and compares what runs where, and in which order.

It needs root, Debian's Supervisor, and a Supvisors that /usr/bin/python3 can import, for example from PYTHONPATH.
SUPERVISORD names another binary than bin/supvisors. CLUSTER_KEEP=1 keeps the nodes' files and logs.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from compare import Verdict, compare_plays
from generate import generate_story
from improvements import IMPROVEMENTS
from plays import Daemon, PlayError
from report import format_failures, format_summary

ROOT = Path(__file__).resolve().parents[3]
ORIGINAL = Path("/usr/bin/supervisord")

# The original has races, so it gets this many plays to agree with ours. Ours gets one play, so that a race of ours
# is not hidden.
ATTEMPTS = 3


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("seeds", nargs="*", type=int, default=range(1, 81), help="default: 1 to 80")
    add("-j", dest="jobs", type=int, default=12, help="stories to play side by side (default: %(default)s)")
    add(
        "--cache",
        type=Path,
        help="a folder that keeps the plays, so that a later run repeats only those of a changed binary",
    )
    arguments = parser.parse_args()
    if arguments.jobs < 1:
        parser.error("-j must be at least 1")
    return arguments


def find_skip_reason() -> str:
    if not ORIGINAL.exists():
        return f"{ORIGINAL} is missing. Install Debian's package supervisor."
    if subprocess.run(["/usr/bin/python3", "-c", "import supvisors.plugin"], capture_output=True).returncode:
        return "/usr/bin/python3 cannot import Supvisors. Install 0.19, or set PYTHONPATH."
    if os.geteuid() or not shutil.which("ip"):
        return "the hosts are network namespaces, which need root and iproute2."
    return ""


def check_story(seed: int, original: Daemon, ours: Daemon) -> Verdict | None:
    """Plays and compares a story, and prints the result. It returns None if the story could not be played."""
    story = generate_story(seed)
    try:
        actual = ours.play(story)
    except PlayError as error:
        print(f"seed {seed}: FAILED\n{error}", flush=True)
        return None
    verdict, details = None, ""
    for attempt in range(1, ATTEMPTS + 1):
        try:
            expected = original.play(story, attempt)
        except PlayError as error:
            details = details or str(error)
            continue
        verdict = compare_plays(story, expected, actual)
        if not verdict.failures:
            print(f"seed {seed}: passed" + (f" with play {attempt} of the original" if attempt > 1 else ""), flush=True)
            return verdict
        details = format_failures(story, verdict, expected, actual)
    print(f"seed {seed}: FAILED\n{details}", flush=True)
    return verdict


def main() -> int:
    arguments = parse_arguments()
    page = (ROOT / "docs/migrate/differences.md").read_text()
    for subject in IMPROVEMENTS:
        if f"\n| {subject} |" not in page:
            sys.exit(f'docs/migrate/differences.md has no row "{subject}". Add the row, or change improvements.py.')
    if reason := find_skip_reason():
        print(f"Skipping the comparison with Python Supvisors: {reason}")
        return 0
    binary = os.environ.get("SUPERVISORD") or str(ROOT / "bin/supvisors")
    found = shutil.which(binary)
    if not found:
        sys.exit(f"{binary} is missing: run make build")

    seeds = sorted(set(arguments.seeds))
    with tempfile.TemporaryDirectory(prefix="peer-") as temporary, ThreadPoolExecutor(arguments.jobs) as pool:
        cache = arguments.cache or Path(temporary)
        cache.mkdir(parents=True, exist_ok=True)
        original, ours = Daemon(ORIGINAL, cache), Daemon(Path(found).absolute(), cache)
        verdicts = list(pool.map(lambda seed: check_story(seed, original, ours), seeds))

    print(format_summary([verdict for verdict in verdicts if verdict]))
    failed = [seed for seed, verdict in zip(seeds, verdicts) if not verdict or verdict.failures]
    print(f"{len(seeds) - len(failed)} of {len(seeds)} stories passed.")
    if failed:
        print("FAILED: test/nightly/peer/run.py", *failed)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
