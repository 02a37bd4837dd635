#!/usr/bin/env python3
"""Cluster: N supervisords with the supvisors interface on one address, in a private network and mount namespace
(own lo, own veth nic, own /etc/hosts, so the byte counters are the cluster's alone and no port can clash).
Needs root for `unshare -n -m`; without it: --no-ns (byte counters then cover the whole machine)."""

import argparse
import http.client
import os
import random
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import xmlrpc.client

from benchlib import TMP, Daemon, Results, cpu_s, interleave, mem_kb, mono, mono_ns, parse, pct, run_dir, tree, wakeups

IP = "10.222.0.1"
IFACE = os.environ.get("BENCH_SUPVISORS_FACTORY", "supvisors.plugin:make_supvisors_rpcinterface")


def extra(ap):
    ap.add_argument("--no-ns", action="store_true")
    ap.add_argument("--in-ns", action="store_true", help=argparse.SUPPRESS)
    ap.add_argument("--idle", type=float, default=0, help="seconds of the idle measure")
    ap.add_argument("--only", default="", help="comma list of: start,idle,prop,app,node,master,silent,alarms")
    ap.add_argument(
        "--node-timeouts", default="default,1", help="comma list of the values of node_timeout for silent and alarms"
    )
    ap.add_argument("--alarm-secs", type=float, default=600, help="seconds for which alarms counts lost nodes")
    ap.add_argument("--busy", type=int, default=0, help="number of busy loops that load the CPUs during alarms")
    ap.add_argument(
        "--supv-options", default="", help="more lines of the [rpcinterface:supvisors] section, ; for newline"
    )


def enter_ns():
    d = tempfile.mkdtemp(prefix="ns", dir=TMP)
    h = os.path.join(d, "hosts")
    with open(h, "w") as f:
        f.write("127.0.0.1 localhost\n%s benchhost %s\n" % (IP, socket.gethostname()))
    sh = (
        "ip link set lo up; ip link add bd0 type veth peer name bd1; ip link set bd1 up; ip addr add %s/24 dev bd0; ip link set bd0 up; "
        'mount --make-rprivate / 2>/dev/null; mount --bind %s /etc/hosts; exec "$@"' % (IP, h)
    )
    os.execvp("unshare", ["unshare", "-n", "-m", "sh", "-c", sh, "sh", sys.executable] + sys.argv + ["--in-ns"])


def lo_counters():
    for line in open("/proc/net/dev"):
        if line.strip().startswith("lo:"):
            f = line.split(":")[1].split()
            return int(f[0]), int(f[1])


RULES = """<?xml version="1.0" encoding="UTF-8" standalone="no"?>
<root>
  <application name="ha">
    <start_sequence>1</start_sequence>
    <programs><program name="one"><identifiers>*</identifiers><start_sequence>1</start_sequence>
      <expected_loading>0</expected_loading><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs>
  </application>
  <application name="big">
    <start_sequence>0</start_sequence>
    <starting_strategy>LESS_LOADED</starting_strategy>
    <programs><program pattern="w"><identifiers>*</identifiers><start_sequence>1</start_sequence>
      <expected_loading>1</expected_loading></program></programs>
  </application>
</root>
"""


class Cluster:
    def __init__(self, a, t, n, napp=100, node_timeout="default"):
        self.t, self.n = t, n
        self.ids = ["n%02d" % i for i in range(1, n + 1)]
        ports = random.sample(range(22001, 22990, 3), n)
        lst = ",".join("<%s>%s:%d" % (i, IP, p) for i, p in zip(self.ids, ports))
        self.nodes = []
        base = run_dir()
        rules = os.path.join(base, "rules.xml")
        open(rules, "w").write(RULES)
        opts = a.supv_options.replace(";", "\n")
        if node_timeout != "default":
            opts += "\nnode_timeout=" + node_timeout
        for i, (ident, p) in enumerate(zip(self.ids, ports)):
            dd = os.path.join(base, ident)
            os.mkdir(dd)
            progs = (
                "[program:one]\ncommand=@BC@ stamp @S@ one\nautostart=false\nautorestart=false\nstartsecs=0\nstdout_logfile=NONE\nstderr_logfile=NONE\n[group:ha]\nprograms=one\n\n"
                "[program:loc]\ncommand=@BC@ stamp @S@ loc\nautostart=true\nautorestart=false\nstartsecs=0\nstdout_logfile=NONE\nstderr_logfile=NONE\n[group:local]\nprograms=loc\n\n"
                "[program:w]\ncommand=@BC@ stamp @S@ w%%(process_num)03d\nprocess_name=%%(program_name)s_%%(process_num)03d\nnumprocs=%d\nautostart=false\nautorestart=false\nstartsecs=0\nstdout_logfile=NONE\nstderr_logfile=NONE\n[group:big]\nprograms=w\n\n"
                % napp
            )
            sec = (
                "[rpcinterface:supvisors]\nsupervisor.rpcinterface_factory=%s\nsupvisors_list=%s\nrules_files=%s\n%s\n"
                % (IFACE, lst, rules, opts)
            )
            self.nodes.append(Daemon(t, progs, extra=sec, ident=ident, port=p, host=IP, dir=dd))

    def launch(self):
        self.t0 = mono_ns()
        for d in self.nodes:
            d.launch()
        self.alive = list(self.nodes)
        return self

    def states(self, d, c):
        s = c.supvisors.get_supvisors_state()
        st = s.get("fsm_statename") or s.get("statename")
        try:
            m = c.supvisors.get_master_identifier()
            m = m if isinstance(m, str) else (m.get("identifier") or m.get("nick_identifier"))
        except xmlrpc.client.Fault:
            m = ""
        return st, m

    def wait_op(self, t0, timeout, gone=None, poll=0.02):
        """All alive nodes in OPERATION with one and the same master, not GONE, each seeing len(alive) RUNNING nodes."""
        cl = [(d, d.rpc(10)) for d in self.alive]
        end = mono() + timeout
        last = None
        while mono() < end:
            st = []
            try:
                for d, c in cl:
                    st.append(self.states(d, c))
            except (OSError, http.client.HTTPException, xmlrpc.client.Fault) as e:
                last = repr(e)
                cl = [(d, d.rpc(10)) for d in self.alive]
                time.sleep(poll)
                continue
            last = st
            if all(s == "OPERATION" for s, _ in st) and len({m for _, m in st}) == 1 and st[0][1] and st[0][1] != gone:
                return mono_ns() - t0, st[0][1]
            time.sleep(poll)
        raise RuntimeError("not in OPERATION after %ss: %s" % (timeout, last))

    def master_node(self):
        _, m = self.states(self.nodes[0], self.alive[0].rpc())
        for d, i in zip(self.nodes, self.ids):
            if m in (i, "%s:%d" % (d.host, d.port)):
                return d, m
        raise RuntimeError("master %r unknown" % (m,))

    def kill9(self, d):
        """kill -9 of a node: the daemon, its own helpers and its children (as a power loss would)."""
        ps = tree(d.pid)
        t0 = mono_ns()
        for p in ps:
            try:
                os.kill(p, signal.SIGKILL)
            except OSError:
                pass
        d.p.wait()
        self.alive.remove(d)
        return t0

    def end(self):
        for d in self.nodes:
            d.sweep()


def pinfo(c, ns):
    r = c.supvisors.get_process_info(ns)
    return r[0] if isinstance(r, list) else r


def wait_until(f, timeout, poll=0.001):
    end = mono() + timeout
    while mono() < end:
        try:
            v = f()
        except (OSError, http.client.HTTPException, xmlrpc.client.Fault):
            v = None
        if v:
            return mono_ns()
        time.sleep(poll)
    raise RuntimeError("timeout in wait_until")


def start_cluster(args, target, size, node_timeout):
    """Return a cluster in OPERATION in which ha:one runs."""
    cluster = Cluster(args, target, size, node_timeout=node_timeout).launch()
    cluster.wait_op(cluster.t0, 120)
    client = cluster.nodes[0].rpc()
    wait_until(lambda: pinfo(client, "ha:one")["statename"] == "RUNNING", 30, 0.05)
    return cluster


def measure_silent_failover(cluster, is_master):
    """Freeze the daemon that runs ha:one, and return the seconds until another node executes the program."""
    master, _ = cluster.master_node()
    victim = master if is_master else next(d for d in cluster.nodes if d is not master)
    master.rpc().supvisors.stop_process("ha:one", True)
    victim.rpc().supervisor.startProcess("ha:one", True)
    survivors = [d for d in cluster.nodes if d is not victim]
    for client in [d.rpc() for d in survivors]:
        wait_until(lambda c=client: pinfo(c, "ha:one")["statename"] == "RUNNING", 20, 0.02)
    time.sleep(random.uniform(0.5, 1.3))  # any phase of the probes and heartbeats
    frozen_at = mono_ns()
    os.kill(victim.pid, signal.SIGSTOP)

    def find_new_starts():
        stamps = [int(x.split()[-1]) for d in survivors for x in d.stamp_lines() if x.startswith("one ")]
        return [stamp for stamp in stamps if stamp > frozen_at]

    wait_until(find_new_starts, 90, 0.02)
    return (min(find_new_starts()) - frozen_at) / 1e9


def count_false_alarms(cluster, seconds, busy_loops):
    """Leave a healthy cluster alone. Return how often a node has lost another one, and the mean load average."""
    loops = [subprocess.Popen([sys.executable, "-c", "while True: pass"]) for _ in range(busy_loops)]
    loads = []
    try:
        end = mono() + seconds
        while mono() < end:
            time.sleep(min(5, seconds))
            loads.append(os.getloadavg()[0])
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()
    alarms = []
    for daemon in cluster.nodes:
        with open(os.path.join(daemon.dir, "supervisord.log"), errors="replace") as log:
            alarms += [line for line in log if " is lost: " in line]
    sys.stderr.writelines("# " + line for line in alarms)
    cluster.wait_op(mono_ns(), 60)  # a daemon that has died must not pass for a calm one
    return len(alarms), statistics.mean(loads)


def measure_node_timeout(args, results, target, size, only):
    for node_timeout in args.node_timeouts.split(","):
        label = ", node_timeout %s, %d nodes" % (node_timeout, size)
        if "silent" in only:
            for role in ("node", "master"):
                cluster = start_cluster(args, target, size, node_timeout)
                seconds = measure_silent_failover(cluster, role == "master")
                results.add(target, "SIGSTOP %s->its process exec elsewhere%s" % (role, label), seconds, "s")
                cluster.end()
        if "alarms" in only:
            cluster = start_cluster(args, target, size, node_timeout)
            alarms, load = count_false_alarms(cluster, args.alarm_secs, args.busy)
            results.add(target, "false alarms in %g s%s" % (args.alarm_secs, label), alarms)
            results.add(target, "load average meanwhile" + label, load)
            cluster.end()


def main():
    a = parse(__doc__, extra, "env PYTHONPATH=PATH_OF_SUPVISORS_SOURCES /usr/bin/supervisord")
    if not a.no_ns and not a.in_ns:
        enter_ns()
    sizes = a.sizes or [3]
    only = a.only.split(",") if a.only else ["start", "idle", "prop", "app", "node", "master"]
    if a.quick and not a.only:
        only = ["start", "prop"]
    res = Results("cluster", a)

    def one(t, r):
        for n in sizes:
            measure_node_timeout(a, res, t, n, only)
            if set(only) <= {"silent", "alarms"}:
                continue
            L = ", %d nodes" % n
            cl = Cluster(a, t, n).launch()
            dt, m = cl.wait_op(cl.t0, 120, poll=0.1 if n > 3 else 0.03)
            res.add(t, "launch->all OPERATION" + L, dt / 1e9, "s")
            # let ha:one be RUNNING everywhere known
            c0 = cl.nodes[0].rpc()
            wait_until(lambda: pinfo(c0, "ha:one")["statename"] == "RUNNING", 30, 0.05)
            if "idle" in only:
                idle = a.idle or (10 if a.quick else 30)
                time.sleep(3)
                k0 = [cpu_s(d.pid) for d in cl.nodes]
                w0 = [wakeups(d.pid) for d in cl.nodes]
                b0, p0 = lo_counters()
                time.sleep(idle)
                b1, p1 = lo_counters()
                k1 = [cpu_s(d.pid) for d in cl.nodes]
                w1 = [wakeups(d.pid) for d in cl.nodes]
                res.add(
                    t, "idle CPU per node" + L, statistics.mean(y - x for x, y in zip(k0, k1)) / idle * 1000, "ms/s"
                )
                res.add(t, "idle wakeups per node" + L, statistics.mean(y - x for x, y in zip(w0, w1)) / idle, "/s")
                res.add(t, "idle bytes per node" + L, (b1 - b0) / idle / n, "B/s")
                res.add(t, "idle packets per node" + L, (p1 - p0) / idle / n, "/s")
                for d in cl.nodes:
                    d.status()
                time.sleep(min(10, idle))
                ms = [mem_kb(d.pid) for d in cl.nodes]
                res.add(t, "private memory per node" + L, statistics.mean(x["priv"] for x in ms) / 1024, "MiB")
                res.add(t, "RSS per node" + L, statistics.mean(x["rss"] for x in ms) / 1024, "MiB")
                res.add(t, "PSS per node" + L, statistics.mean(x["pss"] for x in ms) / 1024, "MiB")
                res.add(t, "processes per node" + L, statistics.mean(x["nproc"] for x in ms), "")
            if "prop" in only:
                # local:loc of node 1 (A) seen from node 1's own supervisor and node N's (C) supvisors
                A, C = cl.nodes[0], cl.nodes[-1]
                ca, cc, cx = A.rpc(10), C.rpc(10), A.rpc(10)

                def seen(ns_state):
                    p = [x for x in cc.supvisors.get_inner_process_info(cl.ids[0], "local:loc")]
                    return p and (p[0]["statename"] in ns_state)

                dl, dr, dk, dq = [], [], [], []
                N = 10 if a.quick else 40
                for i in range(N):
                    # stop: killed -> C shows not RUNNING; A's own view polled at once
                    pid = ca.supervisor.getProcessInfo("local:loc")["pid"]
                    if not pid:
                        raise RuntimeError("local:loc has no pid")
                    got = {}

                    def watch_a():
                        got["a"] = wait_until(
                            lambda: cx.supervisor.getProcessInfo("local:loc")["state"] in (100, 200), 8, 0.001
                        )

                    th = threading.Thread(target=watch_a) if i % 2 else None  # every other time A is left alone
                    time.sleep(random.uniform(0.02, 0.1))
                    t0 = mono_ns()
                    os.kill(pid, signal.SIGKILL)
                    if th:
                        th.start()
                    tc = wait_until(lambda: seen(("EXITED", "FATAL")), 8, 0.001)
                    if th:
                        th.join()
                    (dk if th else dq).append((tc - t0) / 1e6)
                    if "a" in got:
                        dl.append((got["a"] - t0) / 1e6)
                        dr.append((tc - got["a"]) / 1e6)
                    t1 = mono_ns()
                    ca.supervisor.startProcess("local:loc", False)
                    tr = wait_until(lambda: seen(("RUNNING",)), 8, 0.001)
                    dr2 = (tr - t1) / 1e6
                    res.add(t, "startProcess on A->RUNNING at C (one sample each)" + L, dr2, "ms")
                for nm, v in (
                    ("SIGKILL on A->EXITED in A itself", dl),
                    ("SIGKILL on A->EXITED at C, A polled", dk),
                    ("SIGKILL on A->EXITED at C, A left alone", dq),
                    ("propagation A->C of EXITED", dr),
                ):
                    if v:
                        res.add(t, nm + L, pct(v, 0.5), "p50 ms")
                        res.add(t, nm + L, pct(v, 0.99), "p99 ms")
            if "app" in only:
                c0 = cl.nodes[0].rpc(120)
                t0 = mono_ns()
                ok = c0.supvisors.start_application(1, "big", True)  # 1: LESS_LOADED
                dt = mono_ns() - t0
                st = sorted(int(x.split()[-1]) for d in cl.nodes for x in d.stamp_lines() if x.startswith("w"))
                on = [sum(1 for x in d.stamp_lines() if x.startswith("w")) for d in cl.nodes]
                res.add(t, "start_application: exec'ed when the call returned" + L, len(st), "of 100")
                if len(st) != 100:  # late, or never?
                    time.sleep(2)
                    st = sorted(int(x.split()[-1]) for d in cl.nodes for x in d.stamp_lines() if x.startswith("w"))
                    odd = [
                        (i["process_name"], i["statename"], i["identifiers"])
                        for i in c0.supvisors.get_all_process_info()
                        if i["application_name"] == "big" and i["statename"] != "RUNNING"
                    ]
                    print("# 2 s later: %d exec'ed; not RUNNING: %r" % (len(st), odd), file=sys.stderr)
                    if len(st) != 100:
                        res.failed(
                            t, "start_application: %d of 100 exec'ed, returned %r, not RUNNING: %r" % (len(st), ok, odd)
                        )
                res.add(t, "start_application(100 procs) call" + L, dt / 1e9, "s")
                if st:
                    res.add(t, "start_application(100 procs) last exec" + L, (st[-1] - t0) / 1e9, "s")
                print("# distribution over the nodes", on, file=sys.stderr)
                res.add(t, "start_application: most processes on one node" + L, max(on), "of 100")
                t0 = mono_ns()
                c0.supvisors.stop_application("big", True)
                res.add(t, "stop_application(100 procs) call" + L, (mono_ns() - t0) / 1e9, "s")
            if "node" in only:
                # kill the node that runs ha:one, unless it is the master: then move it first
                md, mid = cl.master_node()
                c0 = md.rpc()

                def where():
                    i = pinfo(c0, "ha:one")
                    return i["identifiers"][0] if i["statename"] == "RUNNING" and i["identifiers"] else ""

                w = where()
                tgt = None
                for d, i in zip(cl.nodes, cl.ids):
                    if w in (i, "%s:%d" % (d.host, d.port)):
                        tgt = d
                if tgt is md:
                    # MOST/LESS strategies may choose it again: start it by hand on the other node
                    c0.supvisors.stop_process("ha:one", True)
                    tgt = [d for d in cl.nodes if d is not md][0]
                    tgt.rpc().supervisor.startProcess("ha:one", True)
                    wait_until(lambda: where() and where() != mid, 20, 0.02)
                time.sleep(random.uniform(0, 5))  # any phase of the peer's tick
                t0 = cl.kill9(tgt)

                def again():
                    return any(
                        any(x.startswith("one ") and int(x.split()[-1]) > t0 for x in d.stamp_lines()) for d in cl.alive
                    )

                te = wait_until(again, 90, 0.005)
                tr = wait_until(
                    lambda: (lambda i: i["statename"] == "RUNNING" and len(i["identifiers"]) == 1)(pinfo(c0, "ha:one")),
                    60,
                    0.01,
                )
                res.add(t, "kill -9 node->its process exec elsewhere" + L, (te - t0) / 1e9, "s")
                res.add(t, "kill -9 node->its process RUNNING elsewhere" + L, (tr - t0) / 1e9, "s")
                cl.wait_op(mono_ns(), 60)
            if "master" in only:
                if n <= 3 and "node" in only:
                    # back to full strength: a new cluster
                    cl.end()
                    cl = Cluster(a, t, n).launch()
                    dt, m = cl.wait_op(cl.t0, 120)
                    res.add(t, "launch->all OPERATION" + L, dt / 1e9, "s")
                    time.sleep(2)
                md, mid = cl.master_node()
                time.sleep(random.uniform(0, 5))
                t0 = cl.kill9(md)
                dt, m = cl.wait_op(t0, 120, gone=mid)
                res.add(t, "kill -9 master->survivors OPERATION, new master" + L, dt / 1e9, "s")
            cl.end()

    interleave(a, res, a.rounds or (1 if a.quick else 2), one)
    res.report()


main()
