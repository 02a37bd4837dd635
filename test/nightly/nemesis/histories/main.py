"""Plays short histories of a plain site, and judges what runs and what operators are told. It needs root.

A history is a seed, a range of seeds such as 1-150, or a file with a script (- is the standard input). The status is 1 if
a history has failed, and 75 if none has failed but one is undecided, for example because the machine was overloaded.
With --compare, only a history that fails on the new build alone counts as failed.
SUPERVISORD and SUPERVISORCTL name the new build, by default that in bin/.
"""

import argparse
import os
import re
import sys
from collections import Counter, defaultdict
from concurrent import futures
from dataclasses import dataclass
from datetime import datetime, timezone
from pathlib import Path

from .batch import EXIT_SKIPPED, ROOT, Build, Stage, Unplayable, build_last_release
from .exceptions import find_unstated
from .generate import add_upgrades, generate
from .outcome import FAILED, PASSED, UNDECIDED, Outcome
from .script import Script, parse

HISTORIES_PER_CORE = 8


@dataclass
class Result:
    name: str
    script: Script
    outcome: Outcome
    verdict: str
    kinds: set[str]  # the kinds of findings that make the history fail


def parse_arguments(words: list[str]) -> argparse.Namespace:
    today = int(datetime.now(timezone.utc).strftime("%Y%m%d")) * 1000
    parser = argparse.ArgumentParser(
        prog="test/nightly/nemesis/run histories",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("histories", nargs="*", default=[f"{today}-{today + 99}"], help="default: 100 seeds from the date")
    add(
        "--on", choices=["new", "release", "upgrade"], default="new", help="the build; upgrade goes from release to new"
    )
    add("--compare", action="store_true", help="repeat each failing history, and play it on the last release")
    add("--shrink", type=int, default=3, metavar="N", help="shrink histories for N kinds of findings (default: 3)")
    add("--print", action="store_true", help="print the scripts instead of playing them")
    add("--logs", type=Path, metavar="FOLDER", help="keep the script, transcript and logs of each history there")
    add("-j", type=int, default=HISTORIES_PER_CORE * (os.cpu_count() or 1), help="the histories at a time")
    args = parser.parse_args(words)
    if args.compare and args.on == "release":
        parser.error("--compare needs the new build")
    try:
        args.scripts = {name: script for word in args.histories for name, script in read_scripts(word, args.on)}
    except (OSError, ValueError) as error:
        parser.error(str(error))
    return args


def read_scripts(word: str, build: str) -> list[tuple[str, Script]]:
    if seeds := re.fullmatch(r"(\d+)(?:-(\d+))?", word):
        return [
            (str(seed), add_upgrades(generate(seed), seed) if build == "upgrade" else generate(seed))
            for seed in range(int(seeds[1]), int(seeds[2] or seeds[1]) + 1)
        ]
    try:
        script = parse(sys.stdin.read() if word == "-" else Path(word).read_text())
    except ValueError as error:
        raise ValueError(f"{word}: {error}") from None
    if build == "upgrade" and not script.starts_on_release:
        script = add_upgrades(script, 0)
    return [("script" if word == "-" else Path(word).stem, script)]


class Session:
    def __init__(self, args: argparse.Namespace) -> None:
        self.args = args
        needs_release = (
            args.compare or args.on != "new" or any(each.starts_on_release for each in args.scripts.values())
        )
        folder = build_last_release() if needs_release else None
        self.stage = Stage(args.j, folder)
        self.release = Build(daemon=f"{folder}/supvisors", client=f"{folder}/supervisorctl")
        self.build = self.release
        if args.on != "release":
            daemon = os.environ.get("SUPERVISORD", str(ROOT / "bin/supvisors"))
            self.build = Build(daemon=daemon, client=os.environ.get("SUPERVISORCTL", str(ROOT / "bin/supervisorctl")))

    def judge(self, name: str, script: Script) -> Result:
        logs = self.args.logs and self.args.logs.resolve() / name
        if self.args.on == "release":
            script = script.for_release()
        outcome = self.stage.play(script, self.build, str(logs or ""))
        if logs:
            logs.mkdir(parents=True, exist_ok=True)
            (logs / "script").write_text(f"{script}\n")
            (logs / "transcript").write_text(f"{outcome.transcript}\n")
        result = Result(name=name, script=script, outcome=outcome, verdict=outcome.verdict, kinds=outcome.kinds)
        remark = f": {outcome.doubt}" if outcome.doubt else ""
        if self.args.compare and outcome.verdict == FAILED:
            harm = self.stage.find_harm(script, outcome, self.build, self.release)
            result.verdict = UNDECIDED if harm is None else FAILED if harm else PASSED
            result.kinds = harm or set()
            remarks = {
                UNDECIDED: "it has failed once",
                FAILED: "only on the new build",
                PASSED: "no worse than the release",
            }
            remark = f": {remarks[result.verdict]}"
        findings = [f"    {finding}" for finding in outcome.findings if not outcome.doubt]
        is_only_history = len(self.args.scripts) == 1
        print(
            "\n".join([outcome.transcript] * is_only_history + [f"history {name} {result.verdict}{remark}", *findings]),
            flush=True,
        )
        return result

    def print_shrunk(self, failures: list[Result]) -> None:
        """Shrinks the shortest history for each of the most frequent kinds of findings."""
        counts = Counter(kind for result in failures for kind in sorted(result.kinds))

        def shrink(kind: str) -> str:
            result = min((each for each in failures if kind in each.kinds), key=lambda each: len(each.script.lines))
            return (
                f"\n# {kind} (shrunk from history {result.name})\n{self.stage.shrink(result.script, kind, self.build)}"
            )

        kinds = [kind for kind, _ in counts.most_common(self.args.shrink)]
        with futures.ThreadPoolExecutor(max(1, len(kinds))) as pool:
            for text in pool.map(shrink, kinds):
                print(text, flush=True)


def print_summary(results: list[Result]) -> None:
    histories_by_kind = defaultdict(list)
    for result in results:
        for kind in result.kinds:
            histories_by_kind[kind].append(result.name)
    for kind, names in sorted(histories_by_kind.items()):
        print(f"{kind}: {' '.join(names)}")
    exceptions = Counter(name for result in results for name in result.outcome.exceptions)
    print("exceptions:", ", ".join(f"{name} in {count}" for name, count in exceptions.most_common()) or "none")


def main(words: list[str]) -> int:
    args = parse_arguments(words)
    if args.print:
        print("\n\n".join(f"# history {name}\n{script}" for name, script in args.scripts.items()))
        return 0
    if unstated := find_unstated(ROOT / "docs"):
        print("The manual no longer states these exceptions of the oracle:", ", ".join(each.name for each in unstated))
        return 1
    session = Session(args)
    try:
        with futures.ThreadPoolExecutor(2 * args.j) as pool:
            results = list(pool.map(session.judge, args.scripts, args.scripts.values()))
    except Unplayable as error:
        print(error)
        return EXIT_SKIPPED
    print_summary(results)
    session.print_shrunk([result for result in results if result.verdict == FAILED])
    counts = Counter(result.verdict for result in results)
    print(f"histories that passed: {counts[PASSED]}, failed: {counts[FAILED]}, undecided: {counts[UNDECIDED]}")
    if counts[FAILED]:
        return 1
    return os.EX_TEMPFAIL if counts[UNDECIDED] else 0
