#!/usr/bin/env python3
"""Idle CPU: CPU ms per second (schedstat, ns) and voluntary context switches per second of the daemon with 0, 100
and 1000 RUNNING children, nobody calling. The targets idle one after the other, never at the same time."""

import time

from benchlib import Daemon, Results, cpu_s, interleave, minfds_for, mono, parse, programs, wakeups


def main():
    a = parse(__doc__, lambda ap: ap.add_argument("--secs", type=float, default=0))
    sizes = a.sizes or ([0, 100] if a.quick else [0, 100, 1000])
    secs = a.secs or (5 if a.quick else 15)
    res = Results("idle CPU", a)

    def one(t, r):
        for n in sizes:
            d = Daemon(t, programs(n, 0), minfds=minfds_for(n)).launch()
            d.wait_rpc()
            if n:
                d.wait_stamps(n)
                d.wait_running(n)
            time.sleep(2)
            c0, w0, b = cpu_s(d.pid), wakeups(d.pid), mono()
            time.sleep(secs)
            dt = mono() - b
            res.add(t, "CPU, %d children" % n, (cpu_s(d.pid) - c0) / dt * 1000, "ms/s")
            res.add(t, "wakeups, %d children" % n, (wakeups(d.pid) - w0) / dt, "/s")
            d.sweep()

    interleave(a, res, a.rounds or (1 if a.quick else 2), one)
    res.report()


main()
