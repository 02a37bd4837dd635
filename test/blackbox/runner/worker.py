"""Loads and runs the unittest suites of test/blackbox/conformance and the Python cases, in a process apart from the runner.

    worker.py list OUTPUT FILE...             writes the test classes of each file to OUTPUT
    worker.py run OUTPUT FILE CLASS.METHOD... appends a line with the result of each test to OUTPUT
    worker.py case FILE                       runs a Python case, and exits with 75 if it raises TimeoutError

OUTPUT is JSON. Standard output belongs to the tests.
"""

import importlib.util
import json
import os
import runpy
import sys
import traceback
import unittest
from pathlib import Path
from typing import Any, TextIO

# The suites and cases import the modules of this folder by their names.
HARNESS = Path(__file__).resolve().parents[1] / "harness"

SETUP_FUNCTIONS = {"setUp", "setUpClass", "setUpModule"}


def is_timeout(error: BaseException) -> bool:
    """Reports whether the error is a timeout that does not hide a failed assertion, as one in a finally block can."""
    earlier = error.__context__
    while earlier:
        if isinstance(earlier, AssertionError) and not isinstance(earlier, TimeoutError):
            return False
        earlier = earlier.__context__
    return isinstance(error, TimeoutError)


def is_retryable(error: BaseException) -> bool:
    """Reports whether a test timed out or could not be set up. A failed teardown is a verdict like any other."""
    functions = {frame.f_code.co_name for frame, _ in traceback.walk_tb(error.__traceback__)}
    return is_timeout(error) or bool(functions & SETUP_FUNCTIONS)


def load_classes(path: str) -> dict[str, type[unittest.TestCase]]:
    """Imports a file and returns the test classes that it defines."""
    spec = importlib.util.spec_from_file_location(Path(path).stem, path)
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    sys.modules[spec.name] = module  # unittest looks for setUpModule there.
    spec.loader.exec_module(module)
    return {
        name: value
        for name, value in sorted(vars(module).items())
        if isinstance(value, type) and issubclass(value, unittest.TestCase) and value.__module__ == spec.name
    }


def describe(path: str) -> list[dict[str, Any]]:
    return [
        {
            "tests": [f"{name}.{method}" for method in unittest.defaultTestLoader.getTestCaseNames(cls)],
            "shares_daemon": hasattr(cls, "CONFIG"),
            "heavy": getattr(cls, "heavy", False),
        }
        for name, cls in load_classes(path).items()
    ]


class Recorder(unittest.TestResult):
    """Writes each result at once, so that it survives a later timeout."""

    def __init__(self, output: TextIO) -> None:
        super().__init__()
        self.output = output

    def record(self, test: Any, outcome: str, text: str = "", retryable: bool = False) -> None:
        test = getattr(test, "test_case", test)  # A subtest counts for its test.
        is_fixture = not isinstance(test, unittest.TestCase)  # setUpClass, tearDownModule and the like
        name = test.id() if is_fixture else test.id().split(".", 1)[1]
        row = {"name": name, "outcome": outcome, "text": text, "is_fixture": is_fixture, "retryable": retryable}
        print(json.dumps(row), file=self.output, flush=True)

    def addSuccess(self, test: Any) -> None:
        self.record(test, "passed")

    def addError(self, test: Any, err: Any) -> None:
        super().addError(test, err)  # It formats the traceback without the frames of unittest.
        self.record(test, "failed", self.errors[-1][1], is_retryable(err[1]))

    addFailure = addError

    def addSubTest(self, test: Any, subtest: Any, err: Any) -> None:
        if err is not None:
            super().addError(test, err)
            self.record(test, "failed", f"{subtest}\n{self.errors[-1][1]}", is_retryable(err[1]))

    def addSkip(self, test: Any, reason: str) -> None:
        self.record(test, "skipped", reason)


def run_case(path: str) -> None:
    sys.argv = [path]
    sys.path.insert(0, str(Path(path).parent))
    try:
        runpy.run_path(path, run_name="__main__")
    except TimeoutError as error:
        traceback.print_exc()
        sys.exit(os.EX_TEMPFAIL if is_timeout(error) else 1)


def main(command: str, file: str, *arguments: str) -> None:
    sys.path[0] = str(HARNESS)
    if command == "case":
        run_case(file)
        return
    with open(file, "w") as stream:
        if command == "list":
            json.dump({path: describe(path) for path in arguments}, stream)
            return
        classes = load_classes(arguments[0])
        tests = [classes[cls](method) for cls, method in (name.split(".") for name in arguments[1:])]
        unittest.TestSuite(tests).run(Recorder(stream))


if __name__ == "__main__":
    main(*sys.argv[1:])
