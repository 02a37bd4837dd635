#!/usr/bin/env python3
"""Event listener: events/s delivered to each listener with 1 and 4 listeners, or --sizes (a pool each, with all events).
Sources: `comm`: a child emits N PROCESS_COMMUNICATION messages as fast as it can; `remote`: 8 keep-alive clients
call sendRemoteCommEvent. Listeners are C and answer at once. Buffers are big enough for all, so anything missing is
a loss.
"""

import os
import statistics
import time

from benchlib import Daemon, Results, body, interleave, load_rpc, mono, parse


def count_lines(path):
    if not os.path.exists(path):
        return 0
    with open(path, "rb") as f:
        return f.read().count(b"\n")


def main():
    a = parse(__doc__)
    res = Results("event listener", a)
    N = 2000 if a.quick else 10000

    def one(t, r):
        for nl in a.sizes or (1, 4):
            ls = "".join(
                "[eventlistener:el%d]\ncommand=@BC@ listener @D@/ev%d el%d 1\nevents=PROCESS_COMMUNICATION,REMOTE_COMMUNICATION\n"
                "buffer_size=1000000\nstderr_logfile=NONE\n\n" % (i, i, i)
                for i in range(nl)
            )
            d = Daemon(
                t,
                ls
                + "[program:talk]\ncommand=@BC@ comm @S@ talk %d 32 @D@/go\nautostart=true\nstartsecs=0\nautorestart=false\n"
                "stdout_logfile=@D@/talk.log\nstdout_capture_maxbytes=1MB\nstderr_logfile=NONE\n\n" % N,
            ).launch()
            d.wait_rpc()
            time.sleep(1)
            evs = [os.path.join(d.dir, "ev%d" % i) for i in range(nl)]

            def wait(want, limit):
                """-> per listener: number of events, and time from first to last"""
                end, last, tl = mono() + limit, -1, mono()
                while mono() < end:
                    s = sum(os.path.getsize(f) if os.path.exists(f) else 0 for f in evs)
                    if s != last:
                        last, tl = s, mono()
                    elif mono() - tl > 2.5 or all(count_lines(f) >= want for f in evs):
                        break
                    time.sleep(0.05)
                out = []
                for f in evs:
                    ts = [int(line.split()[-1]) for line in open(f)] if os.path.exists(f) else []
                    out.append((len(ts), (ts[-1] - ts[0]) / 1e9 if len(ts) > 1 else 0))
                    if os.path.exists(f):
                        os.truncate(f, 0)
                return out

            L = ", %d listener%s" % (nl, "s" if nl > 1 else "")
            open(os.path.join(d.dir, "go"), "w").close()
            o = wait(N, 25 if a.quick else 60)
            if min(x[0] for x in o) < 2:
                res.failed(t, "comm%s: no events" % L)
            else:
                res.add(t, "comm events" + L, statistics.mean(x[0] / x[1] for x in o), "ev/s/listener")
                res.add(t, "comm events not delivered" + L, N - min(x[0] for x in o), "of %d" % N)
            j = load_rpc(
                d.port, 8, 2 if a.quick else 3, body("supervisor.sendRemoteCommEvent", "type", "data")
            ).result()
            o = wait(j["calls"], 20)
            if min(x[0] for x in o) < 2:
                res.failed(t, "remote%s: no events; %s" % (L, j))
            else:
                res.add(t, "remote events" + L, statistics.mean(x[0] / x[1] for x in o), "ev/s/listener")
                res.add(
                    t,
                    "remote events not delivered" + L,
                    (j["calls"] - min(x[0] for x in o)) / max(1, j["calls"]) * 100,
                    "%",
                )
            d.sweep()

    interleave(a, res, a.rounds or (1 if a.quick else 2), one)
    res.report()


main()
