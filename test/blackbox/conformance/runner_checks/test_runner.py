"""Tests test/blackbox/run itself, on a copy that has only the tests written here."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TEST = Path(__file__).resolve().parents[2]

# Each of these tests executes a statement in its first run only, so it passes if it is repeated.
SHELL_CASE = """#!/bin/bash
. "$(dirname "$0")/../lib.bash"
[ -e "$0.ran" ] && right again
touch "$0.ran"
%s
"""
PYTHON = """#!/usr/bin/env python3
import os, unittest
from harness import wait_until
def expire(): wait_until(lambda: False, 0)
def once(self=None):
    if os.path.exists(__file__ + ".ran"): return
    os.mkdir(__file__ + ".ran")
    %s
"""
SUITE = PYTHON + "class T(unittest.TestCase):\n    def test_a(self): pass\n    %s = once\n"


def run(files: dict[str, str]) -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as root:
        copy = Path(root, "test", "blackbox")
        shutil.copytree(TEST / "runner", copy / "runner", ignore=shutil.ignore_patterns("__pycache__"))
        shared = {
            name: (TEST / name).read_text()
            for name in ("run", "cases/lib.bash", "harness/harness.py", "harness/children.py")
        }
        for name, text in (shared | files).items():
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            (copy / name).write_text(text)
            os.chmod(copy / name, 0o755)
        return subprocess.run([sys.executable, "run", "--retry", *files], cwd=copy, capture_output=True, text=True)


class Retry(unittest.TestCase):
    def test_repeats_timeouts_and_failed_setups(self) -> None:
        files = {
            "cases/a/wait.sh": SHELL_CASE % "soon 0 false || timed_out nothing",
            "cases/a/setup.sh": SHELL_CASE % "untried nothing",
            "cases/a/wait.py": PYTHON % "expire()" + "once()",
            "conformance/a/test_wait.py": SUITE % ("expire()", "test_a"),
            "conformance/a/test_setup.py": PYTHON % "assert False"
            + "def setUpModule(): once()\nclass T(unittest.TestCase):\n    def test_a(self): pass\n",
        }
        result = run(files)
        self.assertEqual(result.returncode, 0, result)
        for name in files:
            self.assertIn(name, result.stdout.partition("\nflaky")[2])

    def test_never_forgives_a_wrong_result(self) -> None:
        files = {
            "cases/a/twice.sh": SHELL_CASE % "soon 0 false || wrong ran twice",
            "cases/a/prose.sh": SHELL_CASE % "wrong the case could not be tried: timed out",
            "cases/a/hidden.py": PYTHON % "try: assert False\n    finally: expire()" + "once()",
            "conformance/a/test_prose.py": SUITE % ("self.fail('TimeoutError')", "test_a"),
            "conformance/a/test_teardown.py": SUITE % ("assert False", "tearDownClass"),
            "conformance/a/test_both.py": SUITE % ("self.addCleanup(self.fail); expire()", "test_a"),
        }
        result = run(files)
        self.assertEqual(result.returncode, 1, result)
        self.assertNotIn("once more", result.stdout)
        for name in files:
            self.assertIn(name, result.stdout.partition("\nfailed:")[2])


class Races(unittest.TestCase):
    def test_a_report_fails_a_case_that_passes_or_times_out(self) -> None:
        report = 'path=${GORACE#log_path=}; echo "WARNING: DATA RACE" >"${path%% *}.$$"; '
        result = run({f"cases/a/{end}.sh": SHELL_CASE % (report + end) for end in ("right", "timed_out")})
        self.assertEqual(result.returncode, 1, result)
        self.assertIn("0 passed, 2 failed", result.stdout)
        self.assertIn("WARNING: DATA RACE", result.stdout)


class Summary(unittest.TestCase):
    def test_ends_with_the_text_of_each_failure(self) -> None:
        files = {
            "cases/a/long.sh": SHELL_CASE % "seq 100; wrong ran twice",
            "conformance/a/test_long.py": SUITE % ("self.fail('line\\n' * 100 + 'never ran')", "test_a"),
        }
        end = "\n".join(run(files).stdout.splitlines()[-40:]).partition("\nfailed:")[2]
        for text in *files, "wrong: ran twice", "never ran":
            self.assertIn(text, end)
