"""Plays many histories side by side, finds those that fail only on the new build, and shrinks failures."""

import os
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterable, Iterator
from concurrent import futures
from dataclasses import dataclass, replace
from pathlib import Path

from .outcome import FAILED, UNDECIDED, Finding, Outcome, decode
from .script import Script

ROOT = Path(__file__).resolve().parents[4]
LAST_RELEASE = "c6bc151f9"
EXIT_SKIPPED = 77

# A history mostly waits, but its set-up keeps a core busy for a moment. So the set-ups are spread out.
SECONDS_BETWEEN_STARTS = 2.5
# No history takes so long, unless the test itself hangs.
PLAY_LIMIT = 1800


class Unplayable(Exception):
    """This machine or this user cannot set up hosts."""


@dataclass(frozen=True)
class Build:
    daemon: str
    client: str


def build_last_release() -> Path:
    """Returns the folder with the binaries of the last release. test/system/upgrade shares that folder."""
    folder = ROOT / "bin/cache" / f"release-{LAST_RELEASE}"
    if not folder.exists():
        print(f"Building release {LAST_RELEASE}.", flush=True)
        with tempfile.TemporaryDirectory() as source:
            archive = subprocess.run(["git", "-C", ROOT, "archive", LAST_RELEASE], check=True, stdout=subprocess.PIPE)
            subprocess.run(["tar", "x", "-C", source], input=archive.stdout, check=True)
            build = ["go", "build", "-trimpath", "-buildvcs=false", "-o", f"{folder}.partial/"]
            env = {**os.environ, "CGO_ENABLED": "0"}
            subprocess.run([*build, "./supvisors", "./supervisorctl"], cwd=source, env=env, check=True)
        os.rename(f"{folder}.partial", folder)
    return folder


class Stage:
    """Plays a limited number of histories at a time. Its methods may be called from several threads."""

    def __init__(self, parallel: int, release: Path | None) -> None:
        self._slots = threading.Semaphore(parallel)
        self._starting = threading.Lock()
        self._release = release

    def play_once(self, script: Script, build: Build, logs: str = "") -> Outcome:
        env = {
            **os.environ,
            "SUPERVISORD": build.daemon,
            "SUPERVISORCTL": build.client,
            "RELEASE": str(self._release or ""),
            "LOGS": logs,
            "PYTHONPATH": f"{ROOT}/test/blackbox/harness:{ROOT}/test/nightly/nemesis",
        }
        command = [sys.executable, "-B", "-m", "histories.play", str(script)]
        with self._slots:
            with self._starting:
                time.sleep(SECONDS_BETWEEN_STARTS / (os.cpu_count() or 1))
            try:
                done = subprocess.run(
                    command, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PLAY_LIMIT
                )
            except subprocess.TimeoutExpired:
                return Outcome(doubt=f"the play has not ended within {PLAY_LIMIT} s")
        transcript, _, last = done.stdout.rstrip().rpartition("\n")
        if done.returncode == EXIT_SKIPPED:
            raise Unplayable(last)
        if done.returncode != 0:  # A daemon has died at its start, or the test has a bug. Neither may pass unnoticed.
            return Outcome(findings=[Finding(10, "the play breaks off", last)], transcript=done.stdout)
        return decode(last, transcript)

    def play(self, script: Script, build: Build, logs: str = "") -> Outcome:
        """Plays a history, and once more if the result is undecided."""
        outcome = self.play_once(script, build, logs)
        return self.play_once(script, build, logs) if outcome.verdict == UNDECIDED else outcome

    def find_harm(self, script: Script, first: Outcome, new: Build, release: Build) -> set[str] | None:
        """Returns the kinds of findings that a failing history has twice on the new build, and never on the release.

        The cluster does not always place processes alike, so the release gets two tries too. The result is None if an
        overload leaves the question open.
        """
        kinds = first.kinds
        for build in (release, new, release):
            if not kinds:
                break
            outcome = self.play(script if build is new else script.for_release(), build)
            if outcome.verdict == UNDECIDED:
                return None
            kinds = kinds & outcome.kinds if build is new else kinds - outcome.kinds
        return kinds

    def shrink(self, script: Script, kind: str, build: Build) -> Script:
        """Returns a history that has a finding of this kind too, and from which no single part can be removed."""

        def first_failing(candidates: list[Script]) -> Iterator[Script]:
            with futures.ThreadPoolExecutor(max(1, len(candidates))) as pool:
                outcomes = list(pool.map(lambda candidate: self.play(candidate, build), candidates))
            return (
                each
                for each, outcome in zip(candidates, outcomes)
                if outcome.verdict == FAILED and kind in outcome.kinds
            )

        while simpler := min(first_failing(list(simplify(script))), key=size, default=None):
            script = simpler
        return script


def size(script: Script) -> tuple[int, int]:
    return len(script.lines), len(script.features)


def simplify(script: Script) -> Iterable[Script]:
    """Returns the histories that lack a run of lines or some features. Long runs let a long history shrink quickly."""
    count = len(script.lines)
    runs = {(start, start + 1) for start in range(count)}
    for length in (count // 4, count // 2, count * 3 // 4):
        runs |= {(start, start + length) for start in (0, (count - length) // 2, count - length) if length > 1}
    for start, end in sorted(runs):
        yield replace(script, lines=script.lines[:start] + script.lines[end:])
    if count <= 4:  # Features are cheap to try once the history is short.
        yield from (replace(script, features=script.features - {feature}) for feature in sorted(script.features))
