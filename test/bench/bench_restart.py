#!/usr/bin/env python3
"""Restart latency: SIGKILL of an autorestart child to (1) its successor exec'ed (the child stamps as its first
act), (2) PROCESS_STATE_EXITED at an event listener, (3) PROCESS_STATE_RUNNING there. 10 other programs run. Kills are
spaced 0.3-0.5 s at random. Anchors: a C waitpid+vfork+exec loop, and env BENCH_S6 / BENCH_RUNIT (bin directories)."""

import os
import random
import signal
import subprocess
import time

from benchlib import Daemon, Results, helper, interleave, mono, mono_ns, parse, pct, programs, run_dir


def follow(path, pos):
    with open(path) as f:
        f.seek(pos)
        s = f.read()
    k = s.rfind("\n") + 1
    return s[:k].split("\n")[:-1], pos + k


def kill_loop(res, t, stamps, tag, kills, events=None, gap=(0.3, 0.5), timeout=5):
    """kills SIGKILLs of the last stamped TAG; adds latencies."""
    pos = epos = 0
    pid = None
    L = {"succ": [], "ev": [], "evrun": []}
    end = mono() + 20
    while pid is None and mono() < end:
        lines, pos = follow(stamps, pos)
        for x in lines:
            f = x.split()
            if f[0] == tag:
                pid = int(f[1])
        time.sleep(0.01)
    time.sleep(1.2)
    if events:
        _, epos = follow(events, epos)
    lost = 0
    for _ in range(kills):
        time.sleep(random.uniform(*gap))
        lines, pos = follow(stamps, pos)
        t0 = mono_ns()
        os.kill(pid, signal.SIGKILL)
        got = None
        end = mono() + timeout
        while got is None and mono() < end:
            time.sleep(0.0005)
            lines, pos = follow(stamps, pos)
            for x in lines:
                f = x.split()
                if f[0] == tag and int(f[1]) != pid:
                    got = f
        if got is None:
            lost += 1
            break
        pid = int(got[1])
        L["succ"].append((int(got[2]) - t0) / 1e6)
        if events:
            need = {"PROCESS_STATE_EXITED": "ev", "PROCESS_STATE_RUNNING": "evrun"}
            end = mono() + 1.5
            while need and mono() < end:
                lines, epos = follow(events, epos)
                for x in lines:
                    f = x.split()
                    if f[2] == tag and f[1] in need and int(f[4]) > t0:
                        L[need.pop(f[1])].append((int(f[4]) - t0) / 1e6)
                if need:
                    time.sleep(0.002)
    for k, name in (
        ("succ", "SIGKILL->successor exec"),
        ("ev", "SIGKILL->EXITED at listener"),
        ("evrun", "SIGKILL->RUNNING at listener"),
    ):
        if L[k]:
            for q, u in ((0.5, "p50 ms"), (0.99, "p99 ms")):
                res.add(t, name, pct(L[k], q), u)
    if lost:
        res.failed(t, "no successor within %d s" % timeout)
    return L


def main():
    a = parse(__doc__, lambda ap: ap.add_argument("--kills", type=int, default=0))
    res = Results("restart", a)
    kills = a.kills or (7 if a.quick else 45)

    def one(t, r):
        d = Daemon(
            t,
            programs(11, 0) + "[eventlistener:el]\ncommand=@BC@ listener @D@/events el 1\n"
            "events=PROCESS_STATE\nbuffer_size=1000\nstderr_logfile=NONE\n\n",
        ).launch()
        ev = os.path.join(d.dir, "events")
        open(ev, "w").close()
        d.wait_rpc()
        d.wait_stamps(11)
        kill_loop(res, t, d.stamps, "p0005", kills, ev)
        d.stop()

    interleave(a, res, a.rounds or 1, one)
    h = helper()
    gap = (0.05, 0.1)
    dr = run_dir()
    st = os.path.join(dr, "st")
    open(st, "w").close()
    p = subprocess.Popen([h, "respawn", st, "x"], cwd=dr, start_new_session=True)
    kill_loop(res, "limit: C waitpid loop", st, "x", kills, None, gap)
    p.kill(), p.wait()
    os.kill(int(open(st).read().split("\n")[-2].split()[1]), signal.SIGKILL)
    for env, name, argv in (("BENCH_S6", "s6", ["s6-supervise"]), ("BENCH_RUNIT", "runit", ["runsv"])):
        bindir = os.environ.get(env)
        if not bindir:
            continue
        dr = run_dir()
        st = os.path.join(dr, "st")
        open(st, "w").close()
        sv = os.path.join(dr, "sv")
        os.mkdir(sv)
        with open(os.path.join(sv, "run"), "w") as f:
            f.write("#!/bin/sh\nexec %s stamp %s x\n" % (h, st))
        os.chmod(os.path.join(sv, "run"), 0o755)
        p = subprocess.Popen(
            [os.path.join(bindir, argv[0]), sv],
            cwd=dr,
            start_new_session=True,
            env=dict(
                os.environ, PATH=bindir + ":" + os.environ["PATH"], LD_LIBRARY_PATH=os.environ.get("BENCH_LIB", "")
            ),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        kill_loop(res, "anchor: " + name, st, "x", 3 if a.quick else 12, None, (1.2, 1.3))
        p.kill(), p.wait()
        os.kill(int(open(st).read().split("\n")[-2].split()[1]), signal.SIGKILL)
    res.report()


main()
