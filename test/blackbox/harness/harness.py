"""Harness of the black-box conformance suite for supervisord-compatible daemons.

Standard library only.  It knows nothing about how the target is implemented: it
only uses the command line, the config file, the HTTP/XML-RPC interface, signals
and the file system.

    SUPERVISORD    command line of the daemon   (default "supvisors")
    SUPERVISORCTL  command line of the client   (default "supervisorctl")
"""

import base64
import http.client
import json
import os
import random
import select
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import xmlrpc.client

from children import wait_started

PORT_FIRST, PORT_LAST = 20000, 20999
# A factor for all deadlines (never for lower bounds); raise it on a slow machine.
SLACK = float(os.environ.get("CONFORMANCE_SLACK", "1"))
# The number of seconds that a wait for success may take.
PATIENCE = 60
PY = sys.executable


class Timeout(AssertionError, TimeoutError):
    """A wait has expired. Unlike other failures, "test/blackbox/run --retry" may repeat the test."""


def _command(var, default):
    words = shlex.split(os.environ.get(var) or default)
    found = shutil.which(words[0])
    if found:
        words[0] = os.path.abspath(found)
    return words


SUPERVISORD = _command("SUPERVISORD", "supvisors")
SUPERVISORCTL = _command("SUPERVISORCTL", "supervisorctl")

# state codes and names, as documented
STATES = {
    "STOPPED": 0,
    "STARTING": 10,
    "RUNNING": 20,
    "BACKOFF": 30,
    "STOPPING": 40,
    "EXITED": 100,
    "FATAL": 200,
    "UNKNOWN": 1000,
}


# ---------------------------------------------------------------- small helpers

_reserved = []


def free_port():
    """A loopback port in 20000-20999 that nobody listens on, reserved for this
    process (an abstract unix socket is the lock, it dies with the process)."""
    ports = list(range(PORT_FIRST, PORT_LAST + 1))
    random.shuffle(ports)
    for port in ports:
        lock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        try:
            lock.bind("\0supervisor-conformance-port-%d" % port)
        except OSError:
            lock.close()
            continue
        s = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
        try:
            s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            s.bind(("127.0.0.1", port))
        except OSError:
            lock.close()
            continue
        finally:
            s.close()
        _reserved.append(lock)
        return port
    raise RuntimeError("no free port in %d-%d" % (PORT_FIRST, PORT_LAST))


def wait_until(predicate, timeout=PATIENCE, interval=0.05, what="condition"):
    """Poll until predicate() is true and return its value; Timeout after
    the deadline."""
    deadline = time.monotonic() + timeout * SLACK
    while True:
        value = predicate()
        if value:
            return value
        if time.monotonic() > deadline:
            raise Timeout("timed out after %ss waiting for %s" % (timeout * SLACK, what))
        time.sleep(interval)


def wait_listening(port):
    """Wait until a loopback port accepts connections."""

    def accepts():
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", port)) == 0

    wait_until(accepts, what="port %d to accept connections" % port)


def read(path, mode="r"):
    """File content; '' when the file does not exist."""
    try:
        if "b" in mode:
            with open(path, "rb") as f:
                return f.read()
        with open(path, "r", encoding="utf-8", errors="replace") as f:
            return f.read()
    except (FileNotFoundError, ProcessLookupError):  # The second is for a file in /proc whose process has ended.
        return b"" if "b" in mode else ""


def pid_alive(pid):
    """True when the process exists and is not a zombie."""
    try:
        with open("/proc/%d/stat" % pid) as f:
            return f.read().rsplit(")", 1)[1].split()[0] not in ("Z", "X")
    except (OSError, IndexError):
        return False


def tagged_pids(tag):
    """Live processes that carry our private mark in their environment."""
    mark = ("CONFORMANCE_TAG=" + tag).encode()
    pids = []
    for name in os.listdir("/proc"):
        if not name.isdigit():
            continue
        try:
            with open("/proc/%s/environ" % name, "rb") as f:
                if mark in f.read().split(b"\0"):
                    pids.append(int(name))
        except OSError:
            pass
    return [p for p in pids if pid_alive(p)]


class UnixHTTPConnection(http.client.HTTPConnection):
    def __init__(self, path, timeout=30):
        super().__init__("localhost", timeout=timeout)
        self.unix_path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.unix_path)


class _Transport(xmlrpc.client.Transport):
    def __init__(self, connect, auth=None):
        super().__init__()
        self._connect = connect
        self._auth = auth

    def make_connection(self, host):
        if self._connection and host == self._connection[0]:
            return self._connection[1]
        self._connection = host, self._connect()
        return self._connection[1]

    def send_headers(self, connection, headers):
        if self._auth:
            raw = ("%s:%s" % self._auth).encode()
            headers = list(headers) + [("Authorization", "Basic " + base64.b64encode(raw).decode())]
        super().send_headers(connection, headers)


# ------------------------------------------------------- programs run as children

# An event listener: appends one JSON line per event to a file, then answers as
# its mode says.  argv: OUTFILE MODE [ARG]
LISTENER = r"""
import sys, json, os, time
out, mode = sys.argv[1], sys.argv[2]
arg = sys.argv[3] if len(sys.argv) > 3 else ''
stdin = os.fdopen(0, 'rb', 0)
def put(b):
    if isinstance(b, str): b = b.encode()
    while b:
        n = os.write(1, b); b = b[n:]
def note(d):
    fd = os.open(out, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
    os.write(fd, (json.dumps(d) + '\n').encode()); os.close(fd)
def exactly(n):
    b = b''
    while len(b) < n:
        c = stdin.read(n - len(b))
        if not c: sys.exit(0)
        b += c
    return b
count = 0
if mode == 'noready':
    while not os.path.exists(arg): time.sleep(0.05)
    mode = 'ok'
if mode == 'hello':
    put('hello, this is not the protocol\n'); time.sleep(1000)
while True:
    if mode == 'split':
        for c in 'READY\n': put(c); time.sleep(0.02)
    else:
        put('READY\n')
    if mode == 'spurious':
        put('something\n')
    line = b''
    while not line.endswith(b'\n'):
        c = stdin.read(1)
        if not c: sys.exit(0)
        line += c
    raw = line.decode()
    h = dict(t.split(':', 1) for t in raw.split())
    body = exactly(int(h.get('len', 0)))
    count += 1
    note({'t': time.time(), 'pid': os.getpid(), 'n': count, 'raw': raw, 'h': h,
          'p': body.decode('utf-8', 'replace')})
    if mode == 'ok' or mode == 'spurious': put('RESULT 2\nOK')
    elif mode == 'fail':
        put('RESULT 4\nFAIL' if count <= int(arg) else 'RESULT 2\nOK')
    elif mode == 'odd':
        put('RESULT 7\nWHATNOT' if count <= int(arg) else 'RESULT 2\nOK')
    elif mode == 'empty':
        put('RESULT 0\n' if count <= int(arg) else 'RESULT 2\nOK')
    elif mode == 'garbage': put('NONSENSE\n')
    elif mode == 'badlen': put('RESULT abc\nOK')
    elif mode == 'split':
        for c in 'RESULT 2\nOK': put(c); time.sleep(0.02)
    elif mode == 'hold':
        while not os.path.exists(arg): time.sleep(0.03)
        put('RESULT 2\nOK')
    elif mode == 'die':
        if not os.path.exists(arg):
            open(arg, 'w').close(); sys.exit(3)
        put('RESULT 2\nOK')
    elif mode == 'slow':
        time.sleep(float(arg)); put('RESULT 2\nOK')
    elif mode == 'together':
        # RESULT and the next READY in a single write
        put('RESULT 2\nOKREADY\n')
        while True:
            line = b''
            while not line.endswith(b'\n'):
                c = stdin.read(1)
                if not c: sys.exit(0)
                line += c
            raw = line.decode()
            h = dict(t.split(':', 1) for t in raw.split())
            body = exactly(int(h['len']))
            count += 1
            note({'t': time.time(), 'pid': os.getpid(), 'n': count, 'raw': raw,
                  'h': h, 'p': body.decode('utf-8', 'replace')})
            put('RESULT 2\nOKREADY\n')
"""

# Prints what a child sees of itself as JSON (to the path argv[1]) and then waits.
PROBE = r"""
import json, os, resource, sys, signal, time
um = os.umask(0); os.umask(um)
fds = sorted(int(f) for f in os.listdir('/proc/self/fd'))
live = []
for f in fds:
    try: live.append((f, os.readlink('/proc/self/fd/%d' % f)))
    except OSError: pass
d = dict(argv=sys.argv[2:], env=dict(os.environ), cwd=os.getcwd(), umask=um,
         uid=os.getuid(), gid=os.getgid(), groups=os.getgroups(), pid=os.getpid(),
         pgid=os.getpgid(0), sid=os.getsid(0), ppid=os.getppid(), fds=live,
         nofile=resource.getrlimit(resource.RLIMIT_NOFILE))
tmp = sys.argv[1] + '.tmp'
with open(tmp, 'w') as f: json.dump(d, f)
os.rename(tmp, sys.argv[1])
sys.stdin.read() if 0 else time.sleep(100000)
"""

# Appends "NAME EVENT time" lines to a file, for order tests.
# argv: FILE NAME [seconds to linger after SIGTERM]
TRACER = r"""
import os, signal, sys, time
path, name = sys.argv[1], sys.argv[2]
linger = float(sys.argv[3]) if len(sys.argv) > 3 else 0
def note(what):
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
    os.write(fd, ('%s %s %.6f\n' % (name, what, time.time())).encode()); os.close(fd)
def term(sig, frame):
    note('stop'); time.sleep(linger); note('end'); os._exit(0)
signal.signal(signal.SIGTERM, term)
note('start')
# Python handles a signal that arrives just before a sleep only after that sleep.
while True: time.sleep(0.5)
"""

# Ignores SIGTERM (and SIGINT, SIGHUP, SIGQUIT); notes each in FILE.
STUBBORN = r"""
import os, signal, sys, time
path = sys.argv[1]
def note(what):
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
    os.write(fd, (what + '\n').encode()); os.close(fd)
def got(sig, frame): note(signal.Signals(sig).name)
for s in ('TERM', 'INT', 'HUP', 'QUIT', 'USR1', 'USR2', 'WINCH', 'CONT'):
    signal.signal(getattr(signal, 'SIG' + s), got)
note('up %d' % os.getpid())
while True: time.sleep(1000)
"""

# A parent with a child of its own; both write their pids to FILE.
FAMILY = r"""
import os, signal, sys, time
path = sys.argv[1]
mode = sys.argv[2] if len(sys.argv) > 2 else ''
if 'stubborn' in mode: signal.signal(signal.SIGTERM, signal.SIG_IGN)
pid = os.fork()
if pid == 0:
    while True: time.sleep(1000)
with open(path + '.tmp', 'w') as f: f.write('%d %d' % (os.getpid(), pid))
os.rename(path + '.tmp', path)
while True: time.sleep(1000)
"""

HELPERS = {
    "listener.py": LISTENER,
    "probe.py": PROBE,
    "tracer.py": TRACER,
    "stubborn.py": STUBBORN,
    "family.py": FAMILY,
}

RPC_SECTION = (
    "[rpcinterface:supervisor]\nsupervisor.rpcinterface_factory = supervisor.rpcinterface:make_main_rpcinterface\n"
)


class Result:
    """Outcome of a finished command."""

    def __init__(self, rc, out, err):
        self.rc, self.out, self.err = rc, out, err

    def __repr__(self):
        return "rc=%r out=%r err=%r" % (self.rc, self.out, self.err)


# ----------------------------------------------------------------------- the daemon


class Daemon:
    """A private directory, a config file and (after start()) a running target.

    config      text with the program/group/... sections.  These words are replaced:
                @DIR@ (private directory), @SOCK@ (unix socket), @PORT@ (free port),
                @PY@ (python), @HELPERS@ (folder with the helper programs)
    supervisord extra lines for the [supervisord] section
    unix, inet  which HTTP servers to configure; a string gives further lines
    full        use `config` alone as the whole file
    scripts     {name: text}: executable files in @DIR@ (a missing #! line means sh)
    files       {name: text}: plain files in @DIR@
    """

    def __init__(
        self,
        config="",
        supervisord="",
        unix=True,
        inet=False,
        full=False,
        scripts=None,
        files=None,
        args=(),
        env=None,
        nodaemon=True,
        conf_name="supervisord.conf",
        ctl="",
        preexec=None,
    ):
        self.tag = "%d-%s" % (os.getpid(), os.urandom(6).hex())
        self.dir = os.path.realpath(tempfile.mkdtemp(prefix="cf-"))
        self.sock = os.path.join(self.dir, "s.sock")
        self._port = None
        self.log = os.path.join(self.dir, "supervisord.log")
        self.pidfile = os.path.join(self.dir, "supervisord.pid")
        self.childlogdir = os.path.join(self.dir, "childlogs")
        self.helpers = os.path.join(self.dir, "helpers")
        self.conf = os.path.join(self.dir, conf_name)
        self.args, self.env_extra, self.nodaemon = list(args), dict(env or {}), nodaemon
        self.preexec = preexec
        self.unix, self.inet = unix, inet
        self.popen = None
        self.auth = None
        self._rpc = None
        os.mkdir(self.childlogdir)
        os.mkdir(self.helpers)
        for name, text in HELPERS.items():
            self.write(os.path.join("helpers", name), text)
        for name, text in (scripts or {}).items():
            self.script(name, text)
        for name, text in (files or {}).items():
            self.write(name, text)
        self.base = dict(supervisord=supervisord, unix=unix, inet=inet, full=full, ctl=ctl)
        self.configure(config)

    # -- files

    @property
    def port(self):
        if self._port is None:
            self._port = free_port()
        return self._port

    def subst(self, text):
        text = (
            text.replace("@DIR@", self.dir)
            .replace("@SOCK@", self.sock)
            .replace("@PY@", PY + " -S -E")
            .replace("@HELPERS@", self.helpers)
        )
        if "@PORT@" in text:
            text = text.replace("@PORT@", str(self.port))
        return text

    def path(self, name):
        return os.path.join(self.dir, name)

    def write(self, name, text):
        path = self.path(name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        if isinstance(text, bytes):
            with open(path, "wb") as f:
                f.write(text)
        else:
            with open(path, "w", encoding="utf-8") as f:
                f.write(self.subst(text))
        return path

    def script(self, name, text):
        if not text.startswith("#!"):
            text = "#!/bin/sh\n" + text
        path = self.write(name, text)
        os.chmod(path, 0o755)
        return path

    def read(self, name, mode="r"):
        return read(self.path(name), mode)

    def configure(self, config, **changes):
        """(Re)write the config file; the target is not told."""
        self.base.update(changes)
        b = self.base
        if b["full"]:
            text = config
        else:
            parts = []
            if b["unix"]:
                parts.append(
                    "[unix_http_server]\nfile=@SOCK@\n%s\n" % (b["unix"] if isinstance(b["unix"], str) else "")
                )
            if b["inet"]:
                parts.append(
                    "[inet_http_server]\nport=127.0.0.1:@PORT@\n%s\n"
                    % (b["inet"] if isinstance(b["inet"], str) else "")
                )
            defaults = [
                ("logfile", "@DIR@/supervisord.log"),
                ("pidfile", "@DIR@/supervisord.pid"),
                ("childlogdir", "@DIR@/childlogs"),
            ]
            lines = [line for line in b["supervisord"].splitlines()]
            given = {line.split("=")[0].strip() for line in lines if "=" in line}
            lines += ["%s=%s" % kv for kv in defaults if kv[0] not in given]
            parts.append("[supervisord]\n%s\n" % "\n".join(lines))
            parts.append(RPC_SECTION)
            url = "unix://@SOCK@" if b["unix"] else "http://127.0.0.1:@PORT@"
            parts.append("[supervisorctl]\nserverurl=%s\n%s\n" % (url, b["ctl"]))
            parts.append(config)
            text = "\n".join(parts)
        self.write(os.path.basename(self.conf), text)

    def environ(self):
        env = dict(os.environ)
        for k in list(env):
            if k.startswith(("SUPERVISOR", "CONFORMANCE", "PYTHON")):
                del env[k]
        env["CONFORMANCE_TAG"] = self.tag
        env.update(self.env_extra)
        return env

    # -- life of the daemon

    def start(self, wait=True, timeout=PATIENCE, args=None):
        argv = list(SUPERVISORD)
        if self.nodaemon:
            argv.append("-n")
        argv += ["-c", self.conf] + (self.args if args is None else list(args))
        self.out = open(self.path("daemon.out"), "ab")
        self.err = open(self.path("daemon.err"), "ab")
        self.started_at = time.time()
        self.popen = subprocess.Popen(
            argv,
            cwd=self.dir,
            env=self.environ(),
            stdin=subprocess.DEVNULL,
            stdout=self.out,
            stderr=self.err,
            start_new_session=True,
            preexec_fn=self.preexec,
        )
        if wait:
            self.wait_ready(timeout)
        return self

    def wait_ready(self, timeout=PATIENCE):
        def ready():
            if self.nodaemon and self.popen.poll() is not None:
                raise AssertionError(
                    "the daemon exited with %s at start: %s%s"
                    % (self.popen.returncode, self.read("daemon.err")[-1500:], self.read("daemon.out")[-500:])
                )
            try:
                self.proxy(timeout=5).supervisor.getState()
                return True
            except xmlrpc.client.Fault:
                return False
            except xmlrpc.client.ProtocolError as e:
                return e.errcode == 401
            except (OSError, http.client.HTTPException, xmlrpc.client.Error):
                return False

        wait_until(ready, timeout, 0.04, "the daemon to answer")

    @property
    def pid(self):
        return self.popen.pid

    def alive(self):
        return self.popen.poll() is None

    def signal(self, sig):
        os.kill(self.popen.pid, sig)

    def wait_exit(self, timeout=PATIENCE):
        try:
            return self.popen.wait(timeout * SLACK)
        except subprocess.TimeoutExpired:
            raise Timeout("the daemon did not exit within %ss" % timeout)

    def pids(self):
        """Every live process that the daemon started, itself included."""
        return tagged_pids(self.tag)

    def children(self):
        return [p for p in self.pids() if p != self.popen.pid]

    def cleanup(self, remove=True):
        """Kill the processes of this Daemon, and only these."""
        for _ in range(60):
            pids = self.pids()
            if not pids:
                break
            # the daemon first, or it would restart its children
            if self.popen is not None and self.popen.pid in pids:
                pids = [self.popen.pid]
            for pid in pids:
                try:
                    os.kill(pid, signal.SIGKILL)
                except OSError:
                    pass
            if self.popen is not None:
                try:
                    self.popen.wait(0.3)
                except subprocess.TimeoutExpired:
                    pass
            time.sleep(0.01)
        if self.popen is not None:
            self.popen.wait(10)
            self.out.close()
            self.err.close()
        if remove and not os.environ.get("CONFORMANCE_KEEP"):
            shutil.rmtree(self.dir, ignore_errors=True)

    # -- talking to it

    def connection(self, timeout=PATIENCE, inet=None):
        """A raw HTTP connection (http.client) to the daemon."""
        if inet if inet is not None else not self.unix:
            return http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout)
        return UnixHTTPConnection(self.sock, timeout=timeout)

    def socket(self, timeout=15, inet=None):
        """A raw connected stream socket."""
        if inet if inet is not None else not self.unix:
            s = socket.create_connection(("127.0.0.1", self.port), timeout=timeout)
        else:
            s = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
            s.settimeout(timeout)
            s.connect(self.sock)
        return s

    def proxy(self, auth=None, timeout=PATIENCE, inet=None, **kw):
        return xmlrpc.client.ServerProxy(
            "http://localhost/RPC2",
            transport=_Transport(lambda: self.connection(timeout, inet), auth or self.auth),
            **kw,
        )

    @property
    def rpc(self):
        """A cached proxy to the `supervisor` namespace."""
        if self._rpc is None:
            self._rpc = self.proxy()
        return self._rpc.supervisor

    @property
    def system(self):
        self.rpc
        return self._rpc.system

    def post(self, body, path="/RPC2", headers=None, method="POST", inet=None):
        """One HTTP request; returns (status, headers, body bytes)."""
        c = self.connection(inet=inet)
        try:
            if isinstance(body, str):
                body = body.encode()
            h = {"Content-Type": "text/xml"}
            h.update(headers or {})
            c.request(method, path, body, {k: v for k, v in h.items() if v is not None})
            r = c.getresponse()
            return r.status, r.headers, r.read()
        finally:
            c.close()

    def call_xml(self, body, **kw):
        """POST an XML-RPC body; returns the decoded value or raises Fault."""
        status, headers, data = self.post(body, **kw)
        if status != 200:
            raise xmlrpc.client.ProtocolError("/RPC2", status, "", headers)
        return xmlrpc.client.loads(data)[0][0]

    def ctl(self, *args, stdin=None, conf=True, timeout=PATIENCE, env=None):
        """Run the control command; returns a Result."""
        argv = list(SUPERVISORCTL)
        if conf:
            argv += ["-c", self.conf]
        e = self.environ()
        e.update(LANG="C.UTF-8", LC_ALL="C.UTF-8", PYTHONIOENCODING="utf-8")
        e.update(env or {})
        p = subprocess.Popen(
            argv + list(args),
            cwd=self.dir,
            env=e,
            stdin=subprocess.PIPE if stdin is not None else subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        try:
            out, err = p.communicate(stdin.encode() if stdin is not None else None, timeout * SLACK)
        except subprocess.TimeoutExpired:
            p.kill()
            out, err = p.communicate()
            raise Timeout("ctl %r did not finish: out=%r err=%r" % (args, out, err))
        return Result(p.returncode, out.decode("utf-8", "replace"), err.decode("utf-8", "replace"))

    def ctl_start(self, *args):
        """Start the control command without waiting; returns the Popen."""
        e = self.environ()
        e.update(LANG="C.UTF-8", LC_ALL="C.UTF-8", PYTHONIOENCODING="utf-8")
        return subprocess.Popen(
            list(SUPERVISORCTL) + ["-c", self.conf] + list(args),
            cwd=self.dir,
            env=e,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )

    # -- waiting

    def info(self, name):
        return self.rpc.getProcessInfo(name)

    def state(self, name):
        return self.info(name)["statename"]

    def settle(self, pid, timeout=3):
        """Wait until a fresh child has replaced the daemon's program image by its own:
        in between, a stop signal may still meet the daemon's own signal handlers (the
        peer loses it then, and kills the child after stopwaitsecs)."""

        def image(p):
            try:
                with open("/proc/%d/cmdline" % p, "rb") as f:
                    return f.read()
            except OSError:
                return None

        mine = image(self.popen.pid)
        deadline = time.monotonic() + timeout
        while pid and mine and image(pid) == mine and time.monotonic() < deadline:
            time.sleep(0.005)

    def wait_state(self, name, states, timeout=PATIENCE):
        """Wait for a state (or one of several); returns the process info."""
        if isinstance(states, str):
            states = [states]
        last = {}

        def there():
            last.update(self.info(name))
            return last["statename"] in states

        try:
            wait_until(there, timeout, 0.05, "%s to be %s" % (name, "/".join(states)))
        except Timeout as e:
            raise Timeout("%s; last seen: %r" % (e, last))
        self.settle(last["pid"])
        if last["statename"] == "RUNNING":
            wait_started(last["pid"])
        return dict(last)

    def wait_all(self, state="RUNNING", timeout=PATIENCE):
        wait_until(
            lambda: all(i["statename"] == state for i in self.rpc.getAllProcessInfo()),
            timeout,
            0.05,
            "all processes to be " + state,
        )
        for info in self.rpc.getAllProcessInfo():
            self.settle(info["pid"])
            if state == "RUNNING":
                wait_started(info["pid"])

    def wait_file(self, name, contains="", timeout=PATIENCE):
        path = self.path(name)

        def there():
            if not os.path.exists(path):
                return False
            text = read(path)
            return contains in text if contains else True

        try:
            wait_until(there, timeout, 0.04, "file")
        except Timeout:
            raise Timeout("timed out waiting for %r in %s, which has %r" % (contains, name, read(path)[-400:]))
        return read(path)

    def wait_log(self, text, timeout=PATIENCE):
        return self.wait_file(os.path.basename(self.log), text, timeout)

    def probe(self, name, timeout=PATIENCE):
        """The report of a probe.py child."""
        self.wait_file(name, timeout=timeout)
        return json.loads(self.read(name))

    def events(self, name="events"):
        """The events that a listener.py child noted in file `name`."""
        out = []
        for line in self.read(name).splitlines():
            try:
                out.append(json.loads(line))
            except ValueError:
                pass
        return out

    def wait_events(self, predicate, name="events", timeout=PATIENCE):
        """Wait until predicate(list of events) is true; returns the list."""
        try:
            wait_until(lambda: predicate(self.events(name)), timeout, 0.05, "events")
        except Timeout:
            raise Timeout(
                "timed out; events so far: %r" % [(e["h"].get("eventname"), e["p"]) for e in self.events(name)]
            )
        return self.events(name)


def body_of(event):
    """The key:value pairs of an event payload's first line."""
    first = event["p"].split("\n", 1)[0]
    return dict(t.split(":", 1) for t in first.split(" ") if ":" in t)


def named(events, name):
    return [e for e in events if e["h"].get("eventname") == name]


def read_line(popen, timeout=PATIENCE):
    """One line from the stdout of a running command, with a deadline."""
    fd, data = popen.stdout.fileno(), b""
    deadline = time.monotonic() + timeout * SLACK
    while not data.endswith(b"\n"):
        left = deadline - time.monotonic()
        if left <= 0 or not select.select([fd], [], [], left)[0]:
            raise Timeout("no line of output within %ss, only %r" % (timeout, data))
        piece = os.read(fd, 1)
        if not piece:
            break
        data += piece
    return data


def run_daemon(d, args=(), timeout=PATIENCE, conf=True, cwd=None):
    """Run the target until it ends by itself (bad config, --help ...)."""
    argv = list(SUPERVISORD) + (["-n", "-c", d.conf] if conf else []) + list(args)
    p = subprocess.Popen(
        argv,
        cwd=cwd or d.dir,
        env=d.environ(),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        start_new_session=True,
        preexec_fn=d.preexec,
    )
    try:
        out, err = p.communicate(timeout=timeout * SLACK)
    except subprocess.TimeoutExpired:
        p.kill()
        d.cleanup(remove=False)
        out, err = p.communicate()
        raise AssertionError(
            "the daemon was expected to end by itself but kept running; out=%r err=%r" % (out[-500:], err[-500:])
        )
    return Result(p.returncode, out.decode("utf-8", "replace"), err.decode("utf-8", "replace"))


# ------------------------------------------------------------------- test case bases


def cases(**rows):
    """Make one test method per row: cases(label=(arg, ...))."""

    def mark(fn):
        fn._rows = rows
        return fn

    return mark


class Case(unittest.TestCase):
    """Each test makes its own daemon with self.daemon(...)."""

    heavy = False  # True: the tests load the machine, so no test with tight timing runs beside them
    maxDiff = 2000

    def __init_subclass__(cls, **kw):
        super().__init_subclass__(**kw)
        for name, fn in list(vars(cls).items()):
            rows = getattr(fn, "_rows", None)
            if rows:
                for label, args in rows.items():

                    def method(self, fn=fn, args=args):
                        return fn(self, *args)

                    method.__doc__ = fn.__doc__
                    setattr(cls, "%s__%s" % (name, label), method)
                delattr(cls, name)

    def daemon(self, config="", start=True, **kw):
        d = Daemon(config, **kw)
        self.addCleanup(d.cleanup)
        if start:
            d.start()
        return d

    def assertFault(self, code, text, fn, *args):
        """fn(*args) must fail with this fault code and exactly this fault string
        (text None: any string)."""
        with self.assertRaises(xmlrpc.client.Fault) as cm:
            fn(*args)
        self.assertEqual(cm.exception.faultCode, code, cm.exception.faultString)
        if text is not None:
            self.assertEqual(cm.exception.faultString, text)
        return cm.exception

    def assertBetween(self, low, value, high, msg=None):
        self.assertGreaterEqual(value, low, msg)
        self.assertLessEqual(value, high, msg)


class SharedCase(Case):
    """All tests of the class use one daemon, self.d, made from CONFIG."""

    CONFIG = ""
    OPTIONS = {}
    WAIT = None  # a state all processes must reach first
    d = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.d = Daemon(cls.CONFIG, **cls.OPTIONS)
        cls.addClassCleanup(cls.d.cleanup)
        cls.d.start()
        if cls.WAIT:
            cls.d.wait_all(cls.WAIT)

    @property
    def rpc(self):
        return self.d.rpc
