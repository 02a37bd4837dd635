#!/usr/bin/env python3
"""Wall time of `supervisorctl status` with N programs (env SUPERVISORCTL / --vs-ctl: a command line that takes
-c CONF or, with '@URL@' in it, the server's URL put there), and of Debian's supervisorctl against every target."""

import os

from benchlib import Daemon, Results, interleave, minfds_for, mono, parse, programs


def main():
    a = parse(__doc__)
    sizes = a.sizes or ([100] if a.quick else [1000])
    res = Results("supervisorctl status", a)

    def one(t, r):
        for n in sizes:
            d = Daemon(t, programs(n, 0), minfds=minfds_for(n)).launch()
            d.wait_rpc()
            d.wait_stamps(n)
            d.wait_running(n)
            for nm, ctl in (("own ctl", t.ctl), ("Debian ctl", ["/usr/bin/supervisorctl"])):
                if not os.path.exists(ctl[0]) and "/" in ctl[0]:
                    continue
                if nm != "own ctl" and ctl == t.ctl:
                    continue
                for _ in range(5):
                    b = mono()
                    o = d.status(ctl)
                    dt = mono() - b
                    k = o.upper().count(b"RUNNING")
                    if k < n:
                        res.failed(t, "%s: %d of %d lines RUNNING: %r" % (nm, k, n, o[:200]))
                        break
                    res.add(t, "%s status, %d progs" % (nm, n), dt * 1e3, "ms")
            d.sweep()

    interleave(a, res, a.rounds or (1 if a.quick else 2), one)
    res.report()


main()
