#!/usr/bin/env python3
"""Counts how often a burst of output reaches the log whole, if its writer does not wait at a full pipe.

Node behaves like that when it exits. The bursts have 10 kB to 5 MB, in lines of 100 bytes, and follow either silence or
steady logging. Run this on quiet cores, as root and as another user."""

import sys
import time
from pathlib import Path

from benchlib import Daemon, Results, Target, interleave, parse

KILOBYTES = (10, 100, 500, 5000)
PRELUDES = {"silence": 0, "steady logging": 120}

# The arguments are the number of lines before the burst, and the number of lines in it.
WRITER = """
import os, sys, time
os.set_blocking(1, False)
line = b"x" * 99 + b"\\n"
time.sleep(0.2)
for _ in range(int(sys.argv[1])):
    os.write(1, line)
    time.sleep(0.01)
try:
    for _ in range(int(sys.argv[2])):
        os.write(1, line)
    os.write(1, b"the end\\n")
except BlockingIOError:
    pass
"""


def count_whole_bursts(target: Target, prelude: int, kilobytes: int, runs: int) -> int:
    daemon = Daemon(
        target,
        f"[program:burst]\ncommand={sys.executable} -S @D@/writer.py {prelude} {kilobytes * 10}\nautostart=false\n"
        "autorestart=false\nstartsecs=0\nstdout_logfile=@D@/burst.log\nstdout_logfile_maxbytes=0\n",
    )
    folder = Path(daemon.dir)
    (folder / "writer.py").write_text(WRITER)
    try:
        daemon.launch()
        daemon.wait_rpc()
        supervisor = daemon.rpc().supervisor
        for _ in range(runs):
            supervisor.startProcess("burst", False)
            time.sleep(0.45 + prelude * 0.0105)  # A request during the burst would compete with the reading.
            while supervisor.getProcessInfo("burst")["statename"] != "EXITED":
                time.sleep(0.1)
        daemon.stop()
        return (folder / "burst.log").read_bytes().count(b"the end\n")
    finally:
        daemon.sweep()


def main() -> None:
    arguments = parse(__doc__)
    results = Results("bursts of a writer that does not wait", arguments)
    runs = 5 if arguments.quick else 10

    def run_round(target: Target, _: int) -> None:
        for name, prelude in PRELUDES.items():
            for kilobytes in KILOBYTES:
                whole = count_whole_bursts(target, prelude, kilobytes, runs)
                results.add(target, f"{kilobytes} kB after {name}", whole, f"whole of {runs}")

    interleave(arguments, results, arguments.rounds or 1, run_round)
    results.report()


if __name__ == "__main__":
    main()
