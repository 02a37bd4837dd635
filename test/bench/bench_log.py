#!/usr/bin/env python3
"""Log throughput: 1 and 20 children write numbered 100-byte lines to stdout as fast as they can (64 KB a write);
MB/s captured to the log files (rotation at 10 MB, backups enough to keep all), daemon CPU s per GB, and every line
counted afterwards (lost, doubled or torn lines). Anchors: a C poll+read(64K)+write loop with the same rotation; and the
writer into a pipe that is only read (no target can pass that: near it, MB/s says nothing, CPU per GB does)."""

import json
import os
import shutil
import subprocess
import time

from benchlib import Daemon, Results, cpu_s, helper, interleave, mono, parse, run_dir


def files_of(dr, tag):
    return [os.path.join(dr, f) for f in os.listdir(dr) if f.startswith(tag + ".log")]


def size(f):
    try:
        return os.path.getsize(f)
    except OSError:  # renamed by a rotation between the listing and here: the next look finds it
        return 0


def main():
    a = parse(__doc__, lambda ap: ap.add_argument("--mb", type=int, default=0))
    res = Results("log throughput", a)
    total = (a.mb or (40 if a.quick else 200)) * 1000000
    LL = 100

    def one(t, r):
        for nc in (1, 20):
            per = total // nc // LL * LL
            want = per * nc
            d = Daemon(
                t,
                "".join(
                    "[program:s%02d]\ncommand=@BC@ spam @S@ s%02d %d %d 640\nautostart=false\nstartsecs=0\nautorestart=false\n"
                    "stdout_logfile=@D@/s%02d.log\nstdout_logfile_maxbytes=10MB\nstdout_logfile_backups=100\nstderr_logfile=NONE\n\n"
                    % (i, i, per, LL, i)
                    for i in range(nc)
                ),
            ).launch()
            d.wait_rpc()
            c = d.rpc()
            k0, b = cpu_s(d.pid), mono()
            for i in range(nc):
                c.supervisor.startProcess("s%02d" % i, True)
            tags = ["s%02d" % i for i in range(nc)]
            end = mono() + 60
            got = last = 0
            tl = mono()
            while mono() < end:
                got = sum(size(f) for x in tags for f in files_of(d.dir, x))
                if got != last:
                    last, tl = got, mono()
                if got >= want or (mono() - tl > 3 and len([x for x in d.stamp_lines() if ".end" in x]) == nc):
                    break
                time.sleep(0.01)
            dt = tl - b
            cpu = cpu_s(d.pid) - k0
            torn = kept = 0
            time.sleep(0.3)  # a last rotation may be under way
            for x in tags:
                for f in files_of(d.dir, x):
                    for line in open(f, "rb"):
                        kept += len(line)
                        if len(line) != LL or not line[:12].isdigit():
                            torn += 1
            L = ", %d children" % nc
            res.add(t, "captured" + L, got / 1e6 / dt, "MB/s")
            res.add(t, "daemon CPU" + L, cpu / (got / 1e9), "s/GB")
            res.add(t, "bytes lost" + L, want - kept, "of %d" % want)
            res.add(t, "line pieces (lines cut by a rotation)" + L, torn, "")
            d.sweep()

    interleave(a, res, a.rounds or (1 if a.quick else 3), one)
    for nc in (1, 20):
        for _ in range(3):
            dr = run_dir()
            j = json.loads(
                subprocess.check_output(
                    [
                        helper(),
                        "loglimit",
                        dr,
                        os.path.join(dr, "st"),
                        str(nc),
                        str(total // nc // LL * LL),
                        str(LL),
                        "640",
                        "10000000",
                    ]
                )
            )
            res.add("limit: C loop", "captured, %d children" % nc, j["mb_s"], "MB/s")
            res.add("limit: C loop", "daemon CPU, %d children" % nc, j["cpu_s_per_gb"], "s/GB")
            shutil.rmtree(dr)
    for _ in range(3):
        dr = run_dir()
        p = subprocess.Popen(
            [helper(), "spam", os.path.join(dr, "st"), "x", str(total), str(LL), "640"], stdout=subprocess.PIPE
        )
        b, k = mono(), 0
        while k < total // LL * LL:
            k += len(os.read(p.stdout.fileno(), 1 << 17))
        res.add("writer ceiling", "captured, 1 children", k / 1e6 / (mono() - b), "MB/s")
        p.kill(), p.wait()
    res.report()


main()
