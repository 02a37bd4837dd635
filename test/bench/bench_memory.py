#!/usr/bin/env python3
"""Memory (RSS, PSS from smaps_rollup, KiB->MiB) of the daemon with 0, 100, 1000 RUNNING programs; then its growth
after activity: RPCs (getAllProcessInfo/getState mix) and restarts (stopProcess+startProcess). Growth is measured with
the 100-program daemon: the first tenth of the activity warms it up, the rest counts."""

import os
import time
import xmlrpc.client

from benchlib import Daemon, Results, body, interleave, load_rpc, mem_kb, minfds_for, mono, parse, programs


def main():
    a = parse(
        __doc__,
        lambda ap: (ap.add_argument("--rpcs", type=int, default=0), ap.add_argument("--restarts", type=int, default=0)),
    )
    sizes = a.sizes or ([0, 100] if a.quick else [0, 100, 1000])
    res = Results("memory", a)
    nr = a.rpcs or (2000 if a.quick else 20000)
    ns = a.restarts or (50 if a.quick else 500)

    def one(t, r):
        for n in sizes:
            d = Daemon(t, programs(n, 0), minfds=minfds_for(n)).launch()
            d.wait_rpc()
            if n:
                d.wait_stamps(n)
                d.wait_running(n)
            time.sleep(1.5)
            m = mem_kb(d.pid)
            for k in ("rss", "pss"):
                res.add(t, "%s, %d progs" % (k.upper(), n), m[k] / 1024, "MiB")
            res.add(t, "threads, %d progs" % n, m["threads"], "")
            if n == 100:

                def activity(rpcs, restarts):
                    done = 0
                    end = mono() + 60
                    while done < rpcs and mono() < end:
                        j = load_rpc(d.port, 8, 0.5, body("supervisor.getProcessInfo", "p0001")).result()
                        done += j["calls"]
                        j = load_rpc(d.port, 2, 0.3, body("supervisor.getAllProcessInfo")).result()
                        done += j["calls"]
                    c = d.rpc()
                    k = 0
                    end = mono() + 70
                    for i in range(restarts):
                        nm = "p%04d" % (i % 100)
                        try:
                            c.supervisor.stopProcess(nm, False)
                            for _ in range(400):
                                if c.supervisor.getProcessInfo(nm)["state"] in (0, 100, 200):
                                    break
                                time.sleep(0.002)
                            c.supervisor.startProcess(nm, True)
                            k += 1
                        except xmlrpc.client.Fault:
                            pass
                        if mono() > end:
                            break
                    return done, k

                activity(nr // 10, ns // 10)
                time.sleep(0.5)
                m1 = mem_kb(d.pid)
                f1 = len(os.listdir("/proc/%d/fd" % d.pid))
                done, k = activity(nr, ns)
                time.sleep(1)
                m2 = mem_kb(d.pid)
                f2 = len(os.listdir("/proc/%d/fd" % d.pid))
                res.add(t, "RSS growth by warm-up", (m1["rss"] - m["rss"]) / 1024, "MiB")
                res.add(t, "RSS growth by the activity", (m2["rss"] - m1["rss"]) / 1024, "MiB")
                res.add(t, "fds growth by the activity", f2 - f1, "")
                res.add(t, "threads growth by the activity", m2["threads"] - m1["threads"], "")
                res.add(t, "RPCs done", done, "")
                res.add(t, "restarts done", k, "")
            d.sweep()

    interleave(a, res, a.rounds or (1 if a.quick else 2), one)
    res.report()


main()
