#!/usr/bin/env python3
"""Stop: SIGTERM to the daemon until it is gone, 100 and 1000 children that exit on SIGTERM; orphans left. Two
shapes: every program its own group (the usual file), and one program with numprocs=N (one group). startsecs=0.
(bench_startup.py reports the first shape as well.)"""

import json
import os
import subprocess

from benchlib import Daemon, Results, helper, interleave, minfds_for, parse, programs, run_dir


def main():
    a = parse(__doc__)
    sizes = a.sizes or ([100] if a.quick else [100, 1000])
    res = Results("stop", a)

    def one(t, r):
        for n in sizes:
            for shape in ("N groups", "one group"):
                if shape == "N groups":
                    p = programs(n, 0)
                else:
                    p = (
                        "[program:p]\ncommand=@BC@ stamp @S@ px\nprocess_name=%%(program_name)s_%%(process_num)04d\nnumprocs=%d\n"
                        "autostart=true\nautorestart=true\nstartsecs=0\nredirect_stderr=true\nstdout_logfile=@D@/p%%(process_num)04d.log\n\n"
                        % n
                    )
                d = Daemon(t, p, minfds=minfds_for(n)).launch()
                d.wait_rpc()
                d.wait_stamps(n)
                d.wait_running(n)
                s, o = d.stop(100)
                res.add(t, "SIGTERM->gone, %d, %s" % (n, shape), s * 1e3, "ms")
                res.add(t, "orphans, %d, %s" % (n, shape), o, "")

    interleave(a, res, a.rounds or (1 if a.quick else 2), one)
    for n in sizes:
        for _ in range(3):
            f = os.path.join(run_dir(), "st")
            j = json.loads(subprocess.check_output([helper(), "spawnlimit", str(n), f]))
            res.add("limit: kill+waitpid", "SIGTERM->gone, %d, N groups" % n, j["stop_ms"], "ms")
    res.report()


main()
