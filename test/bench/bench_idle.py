#!/usr/bin/env python3
"""Idle CPU: CPU ms per second (schedstat, ns) and voluntary context switches per second of the daemon with 0, 100
and 1000 RUNNING children and no calls. All daemons wait side by side. The default of 60 s includes the work that a
daemon does once a minute."""

import time

from benchlib import Results, cpu_s, mono, parse, side_by_side, wakeups


def main():
    args = parse(__doc__, lambda ap: ap.add_argument("--secs", type=float, default=0))
    sizes = args.sizes or ([0, 100] if args.quick else [0, 100, 1000])
    secs = args.secs or (5 if args.quick else 60)
    results = Results("idle CPU", args)

    def measure(daemons):
        for daemon, size in daemons:
            daemon.wait_running(size)
        time.sleep(3)  # the work of the start ends
        before = [(cpu_s(daemon.pid), wakeups(daemon.pid), mono()) for daemon, _ in daemons]
        time.sleep(secs)
        for (daemon, size), (cpu, woken, begin) in zip(daemons, before):
            cpu, woken = cpu_s(daemon.pid) - cpu, wakeups(daemon.pid) - woken
            elapsed = mono() - begin
            results.add(daemon.t, "CPU, %d children" % size, cpu / elapsed * 1000, "ms/s")
            results.add(daemon.t, "wakeups, %d children" % size, woken / elapsed, "/s")

    side_by_side(args, args.rounds or 1, sizes, measure)
    results.report()


main()
