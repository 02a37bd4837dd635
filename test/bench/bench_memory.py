#!/usr/bin/env python3
"""Memory of the daemon with 0, 100 and 1000 RUNNING programs: private memory, RSS and PSS. All daemons wait side by
side. The memory is read a minute after the start, and again 10 s after a `status` from the daemon's own client.
Then each daemon with 100 programs shows its growth through calls and restarts: the first tenth of this activity warms
it up, and the rest counts."""

import os
import time
import xmlrpc.client

from benchlib import Results, body, load_rpc, mem_kb, mono, parse, side_by_side


def add_options(ap):
    ap.add_argument("--rest", type=float, default=0, help="seconds from the start to the first reading")
    ap.add_argument("--no-growth", action="store_true", help="only wait: make no calls and no restarts")
    ap.add_argument("--rpcs", type=int, default=0)
    ap.add_argument("--restarts", type=int, default=0)


def add_memory(results, daemons, when):
    for daemon, size in daemons:
        memory = mem_kb(daemon.pid)
        for key, name in (("priv", "private"), ("rss", "RSS"), ("pss", "PSS")):
            results.add(daemon.t, "%s, %d progs, %s" % (name, size, when), memory[key] / 1024, "MiB")
        results.add(daemon.t, "threads, %d progs, %s" % (size, when), memory["threads"])


def run_activity(daemon, rpcs, restarts):
    """Make calls and restart programs, and return how many of each were done in time."""
    calls = 0
    end = mono() + 60
    while calls < rpcs and mono() < end:
        calls += load_rpc(daemon.port, 8, 0.5, body("supervisor.getProcessInfo", "p0001")).result()["calls"]
        calls += load_rpc(daemon.port, 2, 0.3, body("supervisor.getAllProcessInfo")).result()["calls"]
    client = daemon.rpc()
    restarted = 0
    end = mono() + 70
    for i in range(restarts):
        name = "p%04d" % (i % 100)
        try:
            client.supervisor.stopProcess(name, False)
            for _ in range(400):
                if client.supervisor.getProcessInfo(name)["state"] in (0, 100, 200):
                    break
                time.sleep(0.002)
            client.supervisor.startProcess(name, True)
            restarted += 1
        except xmlrpc.client.Fault:
            pass
        if mono() > end:
            break
    return calls, restarted


def add_growth(results, daemon, rpcs, restarts):
    def count_fds():
        return len(os.listdir("/proc/%d/fd" % daemon.pid))

    at_rest = mem_kb(daemon.pid)
    run_activity(daemon, rpcs // 10, restarts // 10)
    time.sleep(0.5)
    warm, warm_fds = mem_kb(daemon.pid), count_fds()
    calls, restarted = run_activity(daemon, rpcs, restarts)
    time.sleep(1)
    after = mem_kb(daemon.pid)
    results.add(daemon.t, "RSS growth by warm-up", (warm["rss"] - at_rest["rss"]) / 1024, "MiB")
    results.add(daemon.t, "RSS growth by the activity", (after["rss"] - warm["rss"]) / 1024, "MiB")
    results.add(daemon.t, "fds growth by the activity", count_fds() - warm_fds)
    results.add(daemon.t, "threads growth by the activity", after["threads"] - warm["threads"])
    results.add(daemon.t, "RPCs done", calls)
    results.add(daemon.t, "restarts done", restarted)


def main():
    args = parse(__doc__, add_options)
    sizes = args.sizes or ([0, 100] if args.quick else [0, 100, 1000])
    rest = args.rest or (3 if args.quick else 60)
    rpcs = args.rpcs or (2000 if args.quick else 20000)
    restarts = args.restarts or (50 if args.quick else 500)
    results = Results("memory", args)

    def measure(daemons):
        time.sleep(rest)
        add_memory(results, daemons, "%g s after the start" % rest)
        for daemon, size in daemons:
            output = daemon.status()
            if output.count(b"RUNNING") != size:
                results.failed(daemon.t, "status does not show %d RUNNING programs: %r" % (size, output[:200]))
        time.sleep(min(10, rest))
        add_memory(results, daemons, "after a status")
        for daemon, size in daemons:
            if size == 100 and not args.no_growth:
                add_growth(results, daemon, rpcs, restarts)

    side_by_side(args, args.rounds or 1, sizes, measure)
    results.report()


main()
