"""Common code of the benches. Python 3 standard library only (+ bc.c, compiled at run time)."""

import argparse
import atexit
import hashlib
import http.client
import json
import os
import random
import select
import shlex
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import xmlrpc.client

HERE = os.path.dirname(os.path.abspath(__file__))
TMP = os.environ.get("BENCH_TMP") or "/tmp/supvisors-bench"
PORT_LO, PORT_HI = 22000, 22999
_run_dirs, _procs = [], []
mono = time.monotonic
mono_ns = time.monotonic_ns


# ---------------------------------------------------------------- helper binary
def helper():
    """Path of the compiled C helper (cached by content)."""
    src = os.path.join(HERE, "testdata", "bc.c")
    h = hashlib.sha1(open(src, "rb").read()).hexdigest()[:12]
    os.makedirs(TMP, exist_ok=True)
    out = os.path.join(TMP, "bc-" + h)
    if not os.path.exists(out):
        cc = os.environ.get("CC", "cc")
        subprocess.check_call([cc, "-O2", "-static", "-w", "-o", out + ".tmp", src])
        os.rename(out + ".tmp", out)
    return out


# ---------------------------------------------------------------- targets
class Target:
    def __init__(self, name, cmd, ctl=None, max_rounds=0):
        self.name, self.cmd, self.ctl = name, shlex.split(cmd), shlex.split(ctl) if ctl else None
        self.max_rounds = max_rounds


def parse(doc, extra=None, default_cmd="/usr/bin/supervisord"):
    ap = argparse.ArgumentParser(description=doc, formatter_class=argparse.RawDescriptionHelpFormatter)
    ap.add_argument(
        "--cmd",
        default=os.environ.get("SUPERVISORD", default_cmd),
        help="target A: command line of supervisord (env SUPERVISORD)",
    )
    ap.add_argument("--name", default=os.environ.get("BENCH_NAME", "A"))
    ap.add_argument("--ctl", default=os.environ.get("SUPERVISORCTL", "/usr/bin/supervisorctl"))
    ap.add_argument(
        "--vs",
        action="append",
        default=[],
        help="target B: a command line, measured interleaved with A; may be given again (C, D...)",
    )
    ap.add_argument("--vs-name", action="append", default=[])
    ap.add_argument("--vs-ctl", action="append", default=[])
    ap.add_argument(
        "--vs-rounds", action="append", type=int, default=[], help="most rounds for a slow --vs target; 0 is all"
    )
    ap.add_argument("--quick", action="store_true", help="< 60 s")
    ap.add_argument("--rounds", type=int, default=0)
    ap.add_argument("--sizes", default="", help="comma separated numbers of programs (or nodes)")
    ap.add_argument("--json", default="", help="write the results to this file")
    ap.add_argument("--keep", action="store_true", help="keep the run directories")
    if extra:
        extra(ap)
    a = ap.parse_args()
    a.targets = [Target(a.name, a.cmd, a.ctl)]
    for i, c in enumerate(a.vs):
        nm = a.vs_name[i] if i < len(a.vs_name) else chr(ord("B") + i)
        ct = a.vs_ctl[i] if i < len(a.vs_ctl) else a.ctl
        a.targets.append(Target(nm, c, ct, a.vs_rounds[i] if i < len(a.vs_rounds) else 0))
    a.sizes = [int(x) for x in a.sizes.split(",") if x]
    global KEEP
    KEEP = a.keep
    return a


KEEP = False


# ---------------------------------------------------------------- ports, run directories
def free_port():
    for _ in range(2000):
        p = random.randint(PORT_LO, PORT_HI)
        s = socket.socket()
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            s.bind(("127.0.0.1", p))
            return p
        except OSError:
            continue
        finally:
            s.close()
    raise RuntimeError("no free port")


def run_dir():
    os.makedirs(TMP, exist_ok=True)
    d = tempfile.mkdtemp(prefix="b", dir=TMP)
    _run_dirs.append(d)
    return d


# ---------------------------------------------------------------- /proc
def cmdline(pid):
    try:
        return open("/proc/%d/cmdline" % pid, "rb").read().split(b"\0")
    except OSError:
        return []


def stat(pid):
    try:
        s = open("/proc/%d/stat" % pid).read()
    except OSError:
        return None
    return s[s.rindex(")") + 2 :].split()


def all_pids():
    return [int(x) for x in os.listdir("/proc") if x.isdigit()]


def tagged(tag):
    """PIDs whose argv mentions TAG (a run directory: unique), zombies excluded (they have no argv)."""
    t = tag.encode()
    return [p for p in all_pids() if p != os.getpid() and any(t in a for a in cmdline(p))]


def tree(pid):
    kids = {}
    for p in all_pids():
        s = stat(p)
        if s:
            kids.setdefault(int(s[1]), []).append(p)
    out, todo = [], [pid]
    while todo:
        p = todo.pop()
        out.append(p)
        todo += kids.get(p, [])
    return out


def daemon_pids(pid):
    """The daemon and its own helper processes: every descendant that is not one of the bench's children."""
    h = os.path.basename(helper()).encode()
    out = []
    for p in tree(pid):
        c = cmdline(p)
        if p == pid or (c and os.path.basename(c[0]) != h):
            out.append(p)
    return out


def mem_kb(pid):
    """{'rss','pss','priv','nproc','threads'} of the daemon and its own helper processes, in KiB.

    'priv' is anonymous memory, as RssAnon. It leaves out the pages of files, which the kernel can take back.
    """
    r = {"rss": 0, "pss": 0, "priv": 0, "nproc": 0, "threads": 0}
    for p in daemon_pids(pid):
        try:
            for line in open("/proc/%d/smaps_rollup" % p):
                f = line.split()
                if f[0] == "Rss:":
                    r["rss"] += int(f[1])
                elif f[0] == "Pss:":
                    r["pss"] += int(f[1])
                elif f[0] == "Anonymous:":
                    r["priv"] += int(f[1])
            r["nproc"] += 1
            r["threads"] += len(os.listdir("/proc/%d/task" % p))
        except OSError:
            pass
    return r


def cpu_s(pid):
    """CPU seconds of the daemon and its own helpers: ns from schedstat where there is one, else 10 ms ticks."""
    t = 0.0
    for p in daemon_pids(pid):
        try:
            ns = sum(
                int(open("/proc/%d/task/%s/schedstat" % (p, k)).read().split()[0])
                for k in os.listdir("/proc/%d/task" % p)
            )
        except (OSError, IndexError, ValueError):
            ns = 0
        s = stat(p)
        tick = (int(s[11]) + int(s[12])) / os.sysconf("SC_CLK_TCK") if s else 0
        t += max(ns / 1e9, tick - 0.02)
    return t


def wakeups(pid):
    n = 0
    for p in daemon_pids(pid):
        try:
            for k in os.listdir("/proc/%d/task" % p):
                for line in open("/proc/%d/task/%s/status" % (p, k)):
                    if line.startswith("voluntary_ctxt"):
                        n += int(line.split()[1])
        except OSError:
            pass
    return n


def load():
    return "/".join(open("/proc/loadavg").read().split()[:3])


# ---------------------------------------------------------------- RPC
class _T(xmlrpc.client.Transport):
    def __init__(self, timeout):
        super().__init__()
        self.timeout = timeout

    def make_connection(self, host):
        if self._connection and host == self._connection[0]:
            return self._connection[1]
        self._connection = host, http.client.HTTPConnection(host, timeout=self.timeout)
        return self._connection[1]


def rpc(port, timeout=60, host="127.0.0.1"):
    return xmlrpc.client.ServerProxy("http://%s:%d/RPC2" % (host, port), transport=_T(timeout), allow_none=True)


class Daemon:
    """One supervisord under test, in its own run directory."""

    def __init__(
        self,
        target,
        programs="",
        sup="",
        extra="",
        ident=None,
        port=None,
        host="127.0.0.1",
        dir=None,
        minfds=1024,
        rpciface=True,
    ):
        self.t = target
        self.dir = dir or run_dir()
        self.port = port or free_port()
        self.host = host
        self.stamps = os.path.join(self.dir, "stamps")
        open(self.stamps, "w").close()
        self.bc = os.path.join(self.dir, os.path.basename(helper()))
        if not os.path.exists(self.bc):
            os.link(helper(), self.bc)
        self.conf = os.path.join(self.dir, "supervisord.conf")
        self.minfds = minfds
        ident = "identifier=%s\n" % ident if ident else ""
        self.head = (
            "[inet_http_server]\nport=%s:%d\n\n[supervisord]\nnodaemon=true\nlogfile=%s/supervisord.log\n"
            "pidfile=%s/supervisord.pid\nchildlogdir=%s\nminfds=%d\nminprocs=200\n%s%s\n"
            % (host, self.port, self.dir, self.dir, self.dir, minfds, ident, sup)
        )
        if rpciface:
            self.head += (
                "[rpcinterface:supervisor]\n"
                "supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface\n\n"
            )
        self.head += "[supervisorctl]\nserverurl=http://%s:%d\n\n" % (host, self.port)
        self.write(programs, extra)
        self.p = None

    def write(self, programs, extra=""):
        with open(self.conf, "w") as f:
            f.write(
                self.head
                + programs.replace("@BC@", self.bc).replace("@D@", self.dir).replace("@S@", self.stamps)
                + extra
            )

    def launch(self):
        self.t0 = mono_ns()
        out = open(os.path.join(self.dir, "out"), "wb")
        self.p = subprocess.Popen(
            self.t.cmd + ["-c", self.conf],
            stdout=out,
            stderr=out,
            stdin=subprocess.DEVNULL,
            cwd=self.dir,
            start_new_session=True,
        )
        self.pid = self.p.pid
        _procs.append(self)
        return self

    def rpc(self, timeout=60):
        return rpc(self.port, timeout, self.host)

    def wait_rpc(self, timeout=60):
        """Poll getState each ms until it answers; returns ns since launch."""
        end = mono() + timeout
        while mono() < end:
            if self.p.poll() is not None:
                raise RuntimeError("%s: daemon ended: %s" % (self.t.name, self.tail()))
            s = socket.socket()
            try:
                s.settimeout(5)
                s.connect((self.host, self.port))
                s.close()
                self.rpc(30).supervisor.getState()
                return mono_ns() - self.t0
            except (OSError, http.client.HTTPException, xmlrpc.client.Error):
                time.sleep(0.001)
            finally:
                s.close()
        raise RuntimeError("%s: no RPC in %ss: %s" % (self.t.name, timeout, self.tail()))

    def tail(self):
        t = ""
        for n in ("out", "supervisord.log"):
            try:
                t += open(os.path.join(self.dir, n), errors="replace").read()[-600:]
            except OSError:
                pass
        return t

    def stamp_lines(self):
        return open(self.stamps).read().split("\n")[:-1]

    def wait_stamps(self, n, timeout=90):
        """Wait until N lines are stamped (children exec'ed); ns from launch to the last of the first N."""
        end = mono() + timeout
        size = -1
        while mono() < end:
            s = os.path.getsize(self.stamps)
            if s != size:
                size = s
                if s >= n * 8:
                    lines = self.stamp_lines()
                    if len(lines) >= n:
                        return sorted(int(x.split()[-1]) for x in lines)[n - 1] - self.t0
            time.sleep(0.002)
        raise RuntimeError("%s: %d of %d children started: %s" % (self.t.name, len(self.stamp_lines()), n, self.tail()))

    def wait_running(self, n, timeout=90):
        """Wait until getAllProcessInfo shows N RUNNING; polls gently (the call is slow in some peers)."""
        end = mono() + timeout
        c = self.rpc(timeout)
        while mono() < end:
            a = mono()
            try:
                k = sum(1 for i in c.supervisor.getAllProcessInfo() if i["state"] == 20)
            except (OSError, http.client.HTTPException):
                k = -1
            b = mono()
            if k >= n:
                return mono_ns() - self.t0
            time.sleep(min(0.5, max(0.005, 3 * (b - a))))
        raise RuntimeError("%s: %d of %d RUNNING" % (self.t.name, k, n))

    def status(self, ctl=None):
        """Run `status` with a client, by default the target's own, and return the output."""
        ctl = ctl or self.t.ctl
        url = "http://%s:%d" % (self.host, self.port)
        cmd = [x.replace("@URL@", url).replace("@CONF@", self.conf) for x in ctl]
        if cmd == ctl:
            cmd += ["-c", self.conf]
        return subprocess.run(cmd + ["status"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60).stdout

    def stop(self, timeout=120):
        """SIGTERM, wait; returns (seconds, orphans). What is left is killed."""
        if not self.p:
            return 0, 0
        a = mono()
        if self.p.poll() is None:
            fd = os.pidfd_open(self.p.pid)  # Popen.wait(timeout) looks only every 50 ms
            self.p.terminate()
            ended, _, _ = select.select([fd], [], [], timeout)
            os.close(fd)
            if not ended:
                self.p.kill()
            self.p.wait()
        dt = mono() - a
        left = tagged(self.dir)
        if left:  # a child may be dying: look again
            time.sleep(0.1)
            left = tagged(self.dir)
        self.sweep()
        return dt, len(left)

    def sweep(self):
        if self.p and self.p.poll() is None:
            self.p.kill()
            self.p.wait()
        for _ in range(5):
            left = tagged(self.dir)
            if not left:
                break
            for q in left:
                try:
                    os.kill(q, signal.SIGKILL)
                except OSError:
                    pass
            time.sleep(0.05)
        if self in _procs:
            _procs.remove(self)


def programs(n, startsecs=0, cmd="@BC@ stamp @S@ %(tag)s", more="", prefix="p", log=True):
    o = []
    for i in range(n):
        tag = "%s%04d" % (prefix, i)
        o.append(
            "[program:%s]\ncommand=%s\nautostart=true\nautorestart=true\nstartsecs=%d\nredirect_stderr=true\n"
            "stdout_logfile=%s\n%s\n"
            % (tag, cmd % {"tag": tag}, startsecs, "@D@/%s.log" % tag if log else "NONE", more)
        )
    return "".join(o)


def minfds_for(n):
    return 1024 if n <= 150 else 8192


def load_rpc(port, conns, secs, body, keepalive=1, host="127.0.0.1", gap=0, dir=None):
    """Popen of the C load generator; .result() gives its JSON."""
    f = tempfile.NamedTemporaryFile("w", delete=False, dir=dir or TMP)
    f.write(body)
    f.close()
    p = subprocess.Popen(
        [helper(), "rpcload", host, str(port), str(conns), str(secs), str(int(keepalive)), f.name, str(gap)],
        stdout=subprocess.PIPE,
    )
    p.result = lambda: json.loads(p.communicate()[0])
    return p


def body(method, *params):
    return xmlrpc.client.dumps(params, method)


# ---------------------------------------------------------------- statistics, report
def pct(v, q):
    v = sorted(v)
    return v[min(len(v) - 1, int(q * (len(v) - 1) + 0.5))] if v else None


class Results:
    """metric -> target -> values; prints min/median/max and the ratio of each target to the first."""

    def __init__(self, measure, args):
        self.m, self.a = measure, args
        self.v, self.order, self.fail = {}, [], {}
        self.load0, self.t0 = load(), mono()

    def add(self, target, metric, value, unit=""):
        k = (metric, unit)
        if k not in self.v:
            self.v[k] = {}
            self.order.append(k)
        if value is not None:
            self.v[k].setdefault(target.name if hasattr(target, "name") else target, []).append(float(value))

    def failed(self, target, what):
        self.fail.setdefault(target.name, []).append(str(what)[-500:])
        print("!! %s: %s" % (target.name, str(what)[-500:]), file=sys.stderr, flush=True)

    def report(self):
        names = [t.name for t in self.a.targets]
        for k in self.order:
            for n in self.v[k]:
                if n not in names:
                    names.append(n)
        rows = [["metric", "unit", "target", "min", "median", "max", "n", "ratio to " + names[0]]]
        for k in self.order:
            base = self.v[k].get(names[0])
            bm = statistics.median(base) if base else None
            for n in names:
                x = self.v[k].get(n)
                if not x:
                    continue
                md = statistics.median(x)
                r = "%.3f" % (md / bm) if bm and n != names[0] else ""
                rows.append([k[0], k[1], n, fmt(min(x)), fmt(md), fmt(max(x)), str(len(x)), r])
        w = [max(len(r[i]) for r in rows) for i in range(len(rows[0]))]
        print("\n== %s ==  load %s -> %s, %.0f s" % (self.m, self.load0, load(), mono() - self.t0))
        for r in rows:
            print("  ".join(c.ljust(w[i]) for i, c in enumerate(r)).rstrip())
        for n, f in self.fail.items():
            print("FAILED %s x%d: %s" % (n, len(f), f[0].replace("\n", " ")[:300]))
        sys.stdout.flush()
        if self.a.json:
            with open(self.a.json, "w") as f:
                json.dump(
                    {
                        "measure": self.m,
                        "load": [self.load0, load()],
                        "secs": mono() - self.t0,
                        "cmds": {t.name: t.cmd for t in self.a.targets},
                        "values": [{"metric": k[0], "unit": k[1], "values": self.v[k]} for k in self.order],
                        "failed": self.fail,
                    },
                    f,
                    indent=1,
                )


def fmt(x):
    return "%.0f" % x if abs(x) >= 1000 else "%.4g" % x


def interleave(args, res, rounds, one):
    """A B A B ...: one(target, round) adds to res; a failure is recorded, and the bench goes on."""
    for r in range(rounds):
        for t in args.targets:
            if 0 < t.max_rounds <= r:
                continue
            try:
                one(t, r)
            except Exception as e:  # a peer that fails a measure is a result too
                res.failed(t, "%s: %s" % (type(e).__name__, e))
            finally:
                for d in list(_procs):
                    d.sweep()
                if not KEEP:
                    for d in list(_run_dirs):
                        shutil.rmtree(d, ignore_errors=True)
                        _run_dirs.remove(d)


def side_by_side(args, rounds, sizes, measure):
    """Start a daemon for each target and size, and call measure with all (daemon, size) pairs. For rows that only wait."""
    for _ in range(rounds):
        daemons = []
        for n in sizes:
            for t in args.targets:
                d = Daemon(t, programs(n, 0), minfds=minfds_for(n)).launch()
                d.wait_rpc()
                if n:
                    d.wait_stamps(n)
                daemons.append((d, n))
        measure(daemons)
        for d, _ in daemons:
            d.sweep()


@atexit.register
def _cleanup():
    for d in list(_procs):
        try:
            d.sweep()
        except Exception:
            pass
    if not KEEP:
        for d in _run_dirs:
            shutil.rmtree(d, ignore_errors=True)


for _s in (signal.SIGTERM, signal.SIGHUP):
    signal.signal(_s, lambda *_: sys.exit(1))
try:
    import resource

    resource.setrlimit(resource.RLIMIT_NOFILE, (20000, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
except Exception:
    pass
