#!/usr/bin/env python3
"""XML-RPC: calls/s, p50/p99 of getState, getProcessInfo, getAllProcessInfo (N programs) with 1, 8 and 64
keep-alive clients and without keep-alive; getState's latency while another client is in startProcess(wait=true,
startsecs=10) and while 64 clients hammer getAllProcessInfo. The load comes from one C epoll process (bc rpcload).
Anchor: the same load, interleaved in every round, against a C epoll server that sends a fixed answer of the same
size (bc rpcserve). A p99 is given only where a round made 200 calls or more; else the worst call is."""

import subprocess
import time

from benchlib import Daemon, Results, body, free_port, helper, interleave, load_rpc, minfds_for, mono, parse, programs


def main():
    a = parse(__doc__)
    sizes = a.sizes or ([100] if a.quick else [100, 1000])
    res = Results("XML-RPC", a)
    T = 0.5 if a.quick else 1.5
    seen = {}

    def put(t, label, j):
        if j["stuck"] or j["errors"] or j["faults"]:
            if t == "limit":
                raise SystemExit("the anchor fails: %s" % j)
            res.failed(t, "%s: %s" % (label, j))
        if not j["calls"]:
            return
        res.add(t, label, j["rps"], "calls/s")
        res.add(t, label, j["p50_us"] / 1e3, "p50 ms")
        if j["calls"] >= 200:
            res.add(t, label, j["p99_us"] / 1e3, "p99 ms")
        else:
            res.add(t, label, j["max_us"] / 1e3, "max ms (few calls)")
            res.add(t, label, j["calls"], "calls made")
        if t != "limit":
            seen[label] = j["resp_bytes"]

    def load_set(t, port, calls):
        for what, b, conns, ka in calls:
            put(
                t,
                "%s %d %s" % (what, conns, "ka" if ka else "close"),
                load_rpc(port, conns, T if "(1000)" not in what else 4 * T, b, ka).result(),
            )

    gs = body("supervisor.getState")

    def one(t, r):
        for n in sizes:
            d = Daemon(
                t,
                programs(n, 0) + "[program:slow]\ncommand=@BC@ sleep @D@\nautostart=false\nstartsecs=10\n\n",
                minfds=minfds_for(n),
            ).launch()
            d.wait_rpc()
            d.wait_stamps(n)
            d.wait_running(n)
            calls = []
            if n == sizes[0]:
                for c, ka in ((1, 1), (8, 1), (64, 1), (1, 0), (8, 0)):
                    calls.append(("getState", gs, c, ka))
                for c in (1, 8, 64):
                    calls.append(("getProcessInfo", body("supervisor.getProcessInfo", "p0001"), c, 1))
            for c in (1, 8) if n > 200 or a.quick else (1, 8, 64):
                calls.append(("getAllProcessInfo(%d)" % n, body("supervisor.getAllProcessInfo"), c, 1))
            load_set(t, d.port, calls)
            if n == sizes[0] and not a.quick:
                # while one client waits in a slow startProcess
                import threading

                out = {}

                def slow():
                    b = mono()
                    try:
                        out["r"] = d.rpc(30).supervisor.startProcess("slow", True)
                    except Exception as e:
                        out["r"] = repr(e)
                    out["s"] = mono() - b

                th = threading.Thread(target=slow)
                th.start()
                time.sleep(0.3)
                put(t, "getState 1 ka, during startProcess(wait)", load_rpc(d.port, 1, 2, gs, 1, gap=2000).result())
                th.join()
                res.add(t, "startProcess(wait), startsecs=10, while polled", out["s"], "s")
            if a.quick and n > 200:  # Supervisor needs a minute to answer 64 such calls
                d.sweep()
                continue
            h = load_rpc(d.port, 64, T + 1.5, body("supervisor.getAllProcessInfo"), 1)
            time.sleep(0.3)
            put(
                t,
                "getState 1 ka, while 64 hammer getAllProcessInfo(%d)" % n,
                load_rpc(d.port, 1, T, gs, 1, gap=1000).result(),
            )
            h.result()
            d.sweep()

    def anchor():
        for label, nb in sorted(seen.items()):
            w = label.split()
            if "while" in label or "during" in label:
                continue
            port = free_port()
            p = subprocess.Popen([helper(), "rpcserve", str(port), str(int(nb))])
            time.sleep(0.1)
            put("limit", label, load_rpc(port, int(w[1]), T, gs, int(w[2] == "ka")).result())
            p.kill()
            p.wait()

    def one_and_anchor(t, r):
        one(t, r)
        if t is a.targets[-1]:
            anchor()

    interleave(a, res, a.rounds or (1 if a.quick else 2), one_and_anchor)
    res.report()


main()
