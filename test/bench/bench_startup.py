#!/usr/bin/env python3
"""a+g. Start-up: launch of the daemon to (1) the RPC answering, (2) every child exec'ed, (3) all RUNNING,
with N autostart programs, startsecs 0 and 1 (--quick: only 0);
then (g) SIGTERM to the daemon gone, and the orphans left.
The first launch of each daemon is not counted, because it reads the executable from disk."""

import json
import os
import subprocess

from benchlib import Daemon, Results, helper, interleave, minfds_for, parse, programs, run_dir


def main():
    a = parse(__doc__)
    sizes = a.sizes or ([0, 100] if a.quick else [0, 100, 1000])
    res = Results("start-up and stop", a)

    def one(t, r):
        for n in sizes:
            for ss in (0,) if n == 0 or a.quick else (0, 1):
                d = Daemon(t, programs(n, ss), minfds=minfds_for(n)).launch()
                res.add(t, "launch->RPC, %d progs startsecs=%d" % (n, ss), d.wait_rpc() / 1e6, "ms")
                if n:
                    res.add(t, "launch->all exec, %d progs startsecs=%d" % (n, ss), d.wait_stamps(n) / 1e6, "ms")
                    res.add(t, "launch->all RUNNING, %d progs startsecs=%d" % (n, ss), d.wait_running(n) / 1e6, "ms")
                if n > 200:  # bench_stop.py measures that (minutes with some peers)
                    d.sweep()
                    continue
                s, o = d.stop()
                res.add(t, "SIGTERM->gone, %d progs" % n, s * 1e3, "ms")
                res.add(t, "orphans, %d progs" % n, o, "")

    def warm_up(t, _):
        Daemon(t, programs(0, 0), minfds=minfds_for(0)).launch().wait_rpc()

    interleave(a, res, 1, warm_up)
    interleave(a, res, a.rounds or (1 if a.quick else 3), one)
    # the anchor: vfork+exec of the same children, nothing else
    for n in sizes:
        for _ in range(3 if n else 0):
            f = os.path.join(run_dir(), "st")
            j = json.loads(subprocess.check_output([helper(), "spawnlimit", str(n), f]))
            res.add("limit", "launch->all exec, %d progs startsecs=0" % n, j["all_stamped_ms"], "ms")
            res.add("limit", "SIGTERM->gone, %d progs" % n, j["stop_ms"], "ms")
    res.report()


main()
