#!/usr/bin/env python3
"""Measures the daemon's CPU time while 1, 20 or 100 programs write 1,000 lines a second in all, one at a time.

The lines have 100 bytes. They go first to a file for each program, and then to /dev/stdout, which is a pipe as in a
container. A much higher rate would saturate a core, and each read would then get several lines."""

import os
import subprocess
import time
from pathlib import Path

from benchlib import Daemon, Results, Target, cpu_s, interleave, parse

SIZES = [1, 20, 100]  # These are the numbers of programs, unless --sizes names others.
LINES_PER_SECOND = 1000  # This is the rate of all programs together.
LINE_BYTES = 100


def measure(target: Target, programs: int, logfile: str, seconds: int) -> tuple[float, float]:
    """Returns the daemon's CPU time in seconds, and the number of lines that it has logged meanwhile."""
    daemon = Daemon(
        target,
        f"[program:talk]\ncommand=@BC@ talk {LINES_PER_SECOND // programs} {LINE_BYTES}\nnumprocs={programs}\n"
        f"process_name=%(process_num)d\nstdout_logfile={logfile}\nstdout_logfile_maxbytes=0\nstderr_logfile=NONE\n",
    )
    folder = Path(daemon.dir)
    os.mkfifo(folder / "out")
    with open(folder / "stdout.lines", "wb") as copy:
        reader = subprocess.Popen(["cat", folder / "out"], stdout=copy)

    def count_lines() -> float:
        return sum(file.stat().st_size for file in folder.glob("*.lines")) / LINE_BYTES

    try:
        daemon.launch()
        (folder / "out").unlink()  # An error report would block while it reads the pipe.
        daemon.wait_rpc()
        daemon.wait_running(programs)
        cpu, lines = cpu_s(daemon.pid), count_lines()
        time.sleep(seconds)
        return cpu_s(daemon.pid) - cpu, count_lines() - lines
    finally:
        daemon.sweep()
        reader.kill()
        reader.wait()


def main() -> None:
    arguments = parse(__doc__)
    results = Results("logging line by line", arguments)
    seconds = 3 if arguments.quick else 10

    def run_round(target: Target, _: int) -> None:
        for programs in arguments.sizes or SIZES:
            for name, logfile in ("files", "@D@/%(process_num)d.lines"), ("/dev/stdout", "/dev/stdout"):
                cpu, lines = measure(target, programs, logfile, seconds)
                results.add(target, f"CPU for a line, {programs} programs, {name}", 1e6 * cpu / lines, "µs")
                results.add(target, f"lines, {programs} programs, {name}", lines / seconds, "a second")

    interleave(arguments, results, arguments.rounds or 1, run_round)
    results.report()


if __name__ == "__main__":
    main()
