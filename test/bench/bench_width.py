#!/usr/bin/env python3
"""Measures how the CPU time of many operations grows with the size of one node.

    test/bench/bench_width.py procs --rows 'stop all|start all' --vs /usr/bin/supervisord --vs-ctl /usr/bin/supervisorctl

Each scenario runs at two sizes, or at those of --sizes. --quick divides the default sizes by ten.
Supervisor runs only at the first size, because it needs many minutes for thousands of processes.
If an operation fails, the script continues with the next one, and exits with 1.

It needs root and iproute2, and runs in namespaces that end with it. Its files are in memory, unless BENCH_TMP names a
folder.
"""

import argparse
import json
import os
import re
import shutil
import sys
from pathlib import Path

from benchlib import Results, Target, interleave, parse
from machine import enter_namespaces
from width.meter import Meter
from width.node import is_supervisor
from width.scenarios import SCENARIOS
from width.table import Table


def add_flags(parser: argparse.ArgumentParser) -> None:
    parser.epilog = "scenarios:\n" + "\n".join(
        f"  {name:9} {scenario.sizes[0]:,} and {scenario.sizes[1]:,} {scenario.unit}"
        for name, scenario in SCENARIOS.items()
    )
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO", help="the default is all")
    parser.add_argument("--rows", default="", help="a regular expression that selects operations")
    parser.add_argument("--profile", metavar="FOLDER", help="save a profile of the daemon for each operation")


def find_command(name: str) -> str:
    """Returns an absolute path, because daemons and clients run in folders of their own."""
    return os.path.abspath(shutil.which(name) or sys.exit(f"{name} is not a command"))


def run_scenario(name: str, arguments: argparse.Namespace, results: Results) -> Table:
    scenario = SCENARIOS[name]
    sizes = arguments.sizes or [size // 10 if arguments.quick else size for size in scenario.sizes]
    table = Table(name, scenario.unit, sizes, [target.name for target in arguments.targets])
    meter = Meter(table, results, re.compile(arguments.rows), arguments.profile)

    def run_round(target: Target, _: int) -> None:
        for size in sizes[:1] if is_supervisor(target) else sizes:
            for setup in scenario.setups(size):
                meter.play(target, size, setup)

    interleave(arguments, results, arguments.rounds or 1, run_round)
    return table


def main() -> None:
    os.environ.setdefault("BENCH_TMP", "/run/bench")  # The script reads it when it starts again in the namespaces.
    arguments = parse(__doc__, add_flags)
    if unknown := set(arguments.scenarios) - set(SCENARIOS):
        sys.exit(f"{', '.join(sorted(unknown))}: no such scenario; --help lists them")
    for target in arguments.targets:
        for command in target.cmd, target.ctl:
            command[0] = find_command(command[0])
    enter_namespaces()

    results = Results("width", arguments)
    tables = []
    for name in arguments.scenarios or SCENARIOS:
        table = run_scenario(name, arguments, results)
        if table.rows:
            print(table.format(), flush=True)
            tables.append(table)
    if arguments.json:
        Path(arguments.json).write_text(json.dumps({table.scenario: table.export() for table in tables}, indent=1))
    if results.fail:
        sys.exit("Some operations failed. The lines that begin with !! have the reasons.")
    if not tables:
        sys.exit("No operation was measured. Check --rows, and that SUPERVISORD names a daemon with these operations.")


if __name__ == "__main__":
    main()
