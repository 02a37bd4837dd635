"""Harness of the cluster conformance suite.

It starts N supervisord-compatible nodes on this host, each one with its own folder, configuration
file and HTTP port, waits for their common state, and gives them back to the machine at the end.

Only the Python standard library is used (plus ``zmq`` where a test asks for it and finds it).

Environment:
  SUPERVISORD     the node program          (default: supvisors)
  SUPERVISORCTL   the control program       (default: supervisorctl)
  CLUSTER_HOST    the address written in supvisors_list (default: 127.0.0.1; for the Python reference the first other IPv4 address)
  CLUSTER_SLOW    factor applied to every deadline      (default: 1)
  CLUSTER_KEEP    when set, the folders of the nodes are kept
  CLUSTER_TMP     where these folders are created       (default: the system temporary folder)
"""

import atexit
import base64
import fcntl
import hashlib
import http.client
import json
import os
import shlex
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import xmlrpc.client

from children import PRINT_SPAWN_TICKS, children_of, spawn_time, wait_started
from waiting import PATIENCE, SLOW, Timeout

SUPERVISORD = os.environ.get("SUPERVISORD", "supvisors")
SUPERVISORCTL = os.environ.get("SUPERVISORCTL", "supervisorctl")

PORT_MIN, PORT_MAX, BLOCK, STEP = 21000, 21999, 20, 6
# a cluster is expected to be in OPERATION within this delay (the reference needs 15 to 30 s)
UP = 120

FACTORY = "supvisors.plugin:make_supvisors_rpcinterface"
CTL_FACTORY = "supvisors.supvisorsctl:make_supvisors_controller_plugin"

# FSM states, in the order of their codes
FSM = [
    "OFF",
    "SYNCHRONIZATION",
    "ELECTION",
    "DISTRIBUTION",
    "OPERATION",
    "CONCILIATION",
    "RESTARTING",
    "SHUTTING_DOWN",
    "FINAL",
]
INSTANCE = ["STOPPED", "CHECKING", "CHECKED", "RUNNING", "FAILED", "ISOLATED"]
APPLICATION = ["STOPPED", "STARTING", "RUNNING", "STOPPING", "DELETED"]

# fault codes of supervisord ...
UNKNOWN_METHOD, INCORRECT_PARAMETERS, BAD_ARGUMENTS = 1, 2, 3
BAD_NAME, NO_FILE, NOT_EXECUTABLE, FAILED, ABNORMAL_TERMINATION = 10, 20, 21, 30, 40
SPAWN_ERROR, ALREADY_STARTED, NOT_RUNNING, SUCCESS = 50, 60, 70, 80
STILL_RUNNING = 91
# ... and those of supvisors, as observed on the reference
CONF_ERROR, BAD_STATE, NOT_MANAGED, DISABLED, NOT_APPLICABLE, NOT_INSTALLED = range(100, 106)


# ---------------------------------------------------------------- host and name resolution
def _nic_addresses():
    """IPv4 address of every network interface, loopback left out."""
    found = []
    for _, name in socket.if_nameindex():
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            try:
                res = fcntl.ioctl(sock.fileno(), 0x8915, struct.pack("256s", name[:15].encode()))
            except OSError:
                continue
        addr = socket.inet_ntoa(res[20:24])
        if not addr.startswith("127."):
            found.append(addr)
    return found


def cluster_host():
    """The address used in supvisors_list: the reference only knows itself by a non-loopback one."""
    forced = os.environ.get("CLUSTER_HOST")
    if forced:
        return forced
    addresses = _nic_addresses() if is_python_target() else []
    return addresses[0] if addresses else "127.0.0.1"


def _which(program):
    return shutil.which(program) or program


def is_python_target():
    """True when the node program is a Python script (i.e. the reference)."""
    try:
        with open(_which(SUPERVISORD), "rb") as stream:
            first = stream.readline(200)
    except OSError:
        return False
    return first.startswith(b"#!") and b"python" in first


HOST = cluster_host()


def _needs_hosts_file():
    """The reference finds itself through gethostbyaddr: give it a name for HOST if it has none."""
    if not is_python_target():
        return False
    try:
        socket.gethostbyaddr(HOST)
        return False
    except OSError:
        return True


def node_env(extra=None):
    env = dict(os.environ)
    if is_python_target() and "PYTHONPATH" not in env and os.environ.get("SUPVISORS_SOURCES"):
        env["PYTHONPATH"] = os.environ["SUPVISORS_SOURCES"]
    for name in ("SUPERVISOR_SERVER_URL", "SUPERVISOR_ENABLED", "SUPERVISOR_PROCESS_NAME", "SUPERVISOR_GROUP_NAME"):
        env.pop(name, None)
    env.update(extra or {})
    return env


# ---------------------------------------------------------------- XML-RPC
class _Transport(xmlrpc.client.Transport):
    def __init__(self, timeout):
        super().__init__()
        self.timeout = timeout

    def make_connection(self, host):
        return http.client.HTTPConnection(host, timeout=self.timeout)

    def request(self, *args, **kwargs):
        try:
            return super().request(*args, **kwargs)
        finally:
            self.close()


def proxy(port, timeout=60, host=None):
    url = "http://%s:%d/RPC2" % (host or HOST, port)
    return xmlrpc.client.ServerProxy(url, transport=_Transport(timeout * SLOW))


# what may come out of a node that is starting, stopping or gone
GONE = (OSError, http.client.HTTPException, xmlrpc.client.ProtocolError)


def wait_until(predicate, timeout=PATIENCE, what="condition", period=0.25):
    """Wait for predicate() to return something true and return it."""
    deadline = time.monotonic() + timeout * SLOW
    last = None
    while True:
        try:
            last = predicate()
            if last:
                return last
        except Timeout:
            raise  # A wait inside the predicate ran out. GONE would match it, because it is an OSError.
        except GONE + (xmlrpc.client.Fault,) as exc:
            last = exc
        if time.monotonic() > deadline:
            raise Timeout("%s not reached in %s s (last: %r)" % (what, timeout * SLOW, last))
        time.sleep(period)


# ---------------------------------------------------------------- program files
PROG_SH = rf"""#!/bin/sh
# prog.sh NAME [extra...]: leaves a line at start and at stop in $CLUSTER_LOG, then waits for TERM
trap 'echo "$(date +%s.%N) stop $1 $CONFORMANCE_NODE" >> "$CLUSTER_LOG"; exit 0' TERM INT
echo "$(date +%s.%N)/$({PRINT_SPAWN_TICKS}) start $1 $CONFORMANCE_NODE $*" >> "$CLUSTER_LOG"
while :; do sleep 3600 & wait $!; done
"""
ONCE_SH = rf"""#!/bin/sh
# once.sh NAME SECONDS CODE: ends by itself
echo "$(date +%s.%N)/$({PRINT_SPAWN_TICKS}) start $1 $CONFORMANCE_NODE $*" >> "$CLUSTER_LOG"
sleep $2
echo "$(date +%s.%N) end $1 $CONFORMANCE_NODE" >> "$CLUSTER_LOG"
exit $3
"""


def program(name, command=None, **options):
    """Text of a [program:name] section. The default command is prog.sh NAME."""
    values = {
        "command": command or "%%(here)s/prog.sh %s" % name,
        "autostart": "false",
        "autorestart": "false",
        "startsecs": "0",
        "startretries": "0",
        "stopwaitsecs": "10",
    }
    values.update({k: str(v) for k, v in options.items()})
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in values.items()))


def group(name, *programs):
    return "[group:%s]\nprograms=%s\n" % (name, ",".join(programs))


def once(name, seconds, code=0, **options):
    options.setdefault("exitcodes", "0")
    return program(name, "%%(here)s/once.sh %s %s %s" % (name, seconds, code), **options)


def broken(name, **options):
    """A program that is found but dies at once: FATAL for supervisord."""
    options.setdefault("startsecs", "3")
    return program(name, "%%(here)s/once.sh %s 0 1" % name, **options)


def rules(*elements):
    return '<?xml version="1.0" encoding="UTF-8"?>\n<root>\n%s\n</root>\n' % "\n".join(elements)


def _children(options):
    return "".join("<%s>%s</%s>" % (k, v, k) for k, v in options.items())


def prg(name=None, pattern=None, **options):
    attr = 'name="%s"' % name if name else 'pattern="%s"' % pattern
    return "<program %s>%s</program>" % (attr, _children(options))


def app(name=None, programs=(), pattern=None, **options):
    attr = 'name="%s"' % name if name else 'pattern="%s"' % pattern
    return "<application %s>%s<programs>%s</programs></application>" % (attr, _children(options), "".join(programs))


def model(name, **options):
    return '<model name="%s">%s</model>' % (name, _children(options))


def alias(name, text):
    return '<alias name="%s">%s</alias>' % (name, text)


# ---------------------------------------------------------------- nodes
class Node:
    def __init__(self, cluster, nick, port):
        self.cluster, self.nick, self.port = cluster, nick, port
        self.event_port = port + 1
        self.dir = os.path.join(cluster.dir, nick)
        self.conf = os.path.join(self.dir, "supervisord.conf")
        self.ident = "%s:%d" % (HOST, port)
        self.popen = None
        self.paused = False

    def __repr__(self):
        return "<%s %s>" % (self.nick, self.ident)

    # life
    def start(self):
        tag = {"CONFORMANCE_CLUSTER": self.cluster.tag, "CONFORMANCE_NODE": self.nick, "CLUSTER_LOG": self.cluster.log}
        command = [_which(SUPERVISORD), "-n", "-c", self.conf]
        if _needs_hosts_file():
            hosts = os.path.join(self.cluster.dir, "hosts")
            script = 'mount --bind %s /etc/hosts && exec "$@"' % shlex.quote(hosts)
            command = ["unshare", "-m", "sh", "-c", script, "sh"] + command
        with open(os.path.join(self.dir, "out.txt"), "ab") as out:
            self.popen = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
                cwd=self.dir,
                env=node_env(tag),
                start_new_session=True,
            )
        self.paused = False
        return self

    @property
    def pid(self):
        return self.popen.pid

    def alive(self):
        return self.popen is not None and self.popen.poll() is None

    def signal(self, sig):
        if self.alive():
            os.kill(self.popen.pid, sig)

    def pause(self):
        self.signal(signal.SIGSTOP)
        self.paused = True

    def resume(self):
        self.signal(signal.SIGCONT)
        self.paused = False

    def kill(self, children=True):
        """kill -9 of the node; like a power cut, its programs go with it."""
        if self.alive():
            self.popen.kill()
            self.popen.wait()
        self.paused = False
        if children:
            self.cluster.sweep(self.nick)

    def stop(self, timeout=PATIENCE):
        """Orderly end (SIGTERM)."""
        if not self.alive():
            return
        if self.paused:
            self.resume()
        self.popen.terminate()
        try:
            self.popen.wait(timeout * SLOW)
        except subprocess.TimeoutExpired:
            self.kill()

    def wait_exit(self, timeout=PATIENCE):
        wait_until(lambda: not self.alive(), timeout, "the exit of %s" % self.nick, 0.05)
        return self.popen.returncode

    # requests
    def rpc(self, timeout=60):
        return proxy(self.port, timeout)

    @property
    def supvisors(self):
        return self.rpc().supvisors

    @property
    def supervisor(self):
        return self.rpc().supervisor

    def state(self):
        """FSM state name as this node says it, None when it does not answer."""
        try:
            return proxy(self.port, 5).supvisors.get_supvisors_state()["fsm_statename"]
        except GONE + (xmlrpc.client.Fault,):
            return None

    def sees(self, other):
        """State of the other node as seen by this one."""
        return self.supvisors.get_supvisors_state()["instance_states"].get(other.ident)

    def master(self):
        """Identifier of the master known to this node, '' when none."""
        return self.supvisors.get_master_identifier().get("identifier", "")

    def process(self, namespec):
        return self.supvisors.get_process_info(namespec)[0]

    def where(self, namespec):
        """Nicks of the nodes where the process is running."""
        return [self.cluster.nick_of(i) for i in self.process(namespec)["identifiers"]]

    def application(self, name):
        return self.supvisors.get_application_info(name)

    def ctl(self, *args, timeout=90):
        """Run the control program, returns (exit code, stdout + stderr)."""
        try:
            res = subprocess.run(
                [_which(SUPERVISORCTL), "-c", self.conf] + list(args),
                cwd=self.dir,
                env=node_env(),
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                timeout=timeout * SLOW,
            )
        except subprocess.TimeoutExpired as exc:
            raise Timeout(str(exc)) from None
        return res.returncode, res.stdout.decode("utf-8", "replace")

    def wait_state(self, *names, timeout=UP):
        return wait_until(lambda: self.state() in names, timeout, "%s in %s" % (self.nick, "/".join(names)))

    def wait_process(self, namespec, *states, timeout=PATIENCE):
        def check():
            info = self.process(namespec)
            return info if info["statename"] in states else None

        return wait_until(check, timeout, "%s in %s" % (namespec, "/".join(states)))

    def wait_where(self, namespec, nicks, timeout=PATIENCE):
        want = sorted(nicks)
        return wait_until(lambda: sorted(self.where(namespec)) == want, timeout, "%s on %s" % (namespec, want))

    def logs(self):
        text = ""
        for name in ("out.txt", "supervisord.log"):
            try:
                with open(os.path.join(self.dir, name), errors="replace") as stream:
                    text += stream.read()
            except OSError:
                pass
        return text

    def write(self, name, text):
        with open(os.path.join(self.dir, name), "w") as stream:
            stream.write(text)


# ---------------------------------------------------------------- the cluster
class Cluster:
    """A set of nodes that know each other.

    nodes         nicks, in the order of supvisors_list
    programs      configuration text common to all, or {nick: text}
    rules         text of one rules file, or {file name: text} (all matched by rules*.xml)
    options       options of [rpcinterface:supvisors] common to all
    node_options  {nick: options} for one node
    """

    def __init__(
        self,
        nodes=("n1", "n2", "n3"),
        programs="",
        rules=None,
        options=None,
        node_options=None,
        supvisors_list=None,
        start=True,
        only=None,
        wait=True,
        nicknames=True,
        ports=None,
        http=None,
    ):
        self.base, self.lock = self._take_block()
        Cluster.opened.append(self)
        self.tag = "cc%d-%d-%d" % (os.getpid(), self.base, time.time_ns() % 1000000)
        self.dir = tempfile.mkdtemp(prefix="cluster-", dir=os.environ.get("CLUSTER_TMP"))
        self.log = os.path.join(self.dir, "activity.log")
        open(self.log, "w").close()
        with open(os.path.join(self.dir, "hosts"), "w") as stream:
            with open("/etc/hosts") as origin:
                stream.write(origin.read().rstrip() + "\n%s clusterhost\n" % HOST)
        assert len(nodes) <= 3, "a block of ports is made for three nodes"
        self.nodes = [Node(self, nick, self.base + STEP * i) for i, nick in enumerate(nodes)]
        self.by_nick = {node.nick: node for node in self.nodes}
        if supvisors_list is None:
            form = "<%s>%s:%d" if nicknames else "%.0s%s:%d"
            supvisors_list = ",".join(form % (n.nick, HOST, n.port) for n in self.nodes)
        self.supvisors_list = supvisors_list
        self.started = time.monotonic()
        try:
            for node in self.nodes:
                self._configure(node, programs, rules, options or {}, (node_options or {}).get(node.nick, {}), http)
            if start:
                self.started = time.monotonic()
                for node in self.nodes:
                    if only is None or node.nick in only:
                        node.start()
                if wait:
                    self.wait_operation()
        except BaseException:
            self.close()
            raise

    def __getitem__(self, nick):
        return self.by_nick[nick]

    def __iter__(self):
        return iter(self.nodes)

    @staticmethod
    def _take_block():
        """Reserve BLOCK ports: the last one of the block is kept bound as long as they are used."""
        count = (PORT_MAX + 1 - PORT_MIN) // BLOCK
        first = (os.getpid() * 7 + Cluster._turn) % count
        Cluster._turn += 1
        deadline = time.monotonic() + 120
        while time.monotonic() < deadline:
            for i in range(count):
                base = PORT_MIN + BLOCK * ((first + i) % count)
                lock = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
                try:
                    lock.bind(("127.0.0.1", base + BLOCK - 1))
                    lock.listen(1)
                    for port in range(base, base + BLOCK - 1):
                        if (port - base) % STEP < 2:
                            with socket.socket(socket.AF_INET, socket.SOCK_STREAM) as probe:
                                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                                probe.bind(("", port))
                    return base, lock
                except OSError:
                    lock.close()
            time.sleep(1)
        raise Timeout("no free block of ports in %d-%d" % (PORT_MIN, PORT_MAX))

    _turn = 0
    opened = []

    def _configure(self, node, programs, rule_files, options, own, http_options):
        os.mkdir(node.dir)
        for name, text in (("prog.sh", PROG_SH), ("once.sh", ONCE_SH)):
            node.write(name, text)
            os.chmod(os.path.join(node.dir, name), 0o755)
        values = {
            "supvisors_list": self.supvisors_list,
            "synchro_options": "STRICT",
            "stats_enabled": "OFF",
            "loglevel": "info",
        }
        if rule_files is not None:
            if isinstance(rule_files, str):
                rule_files = {"rules.xml": rule_files}
            for name, text in rule_files.items():
                node.write(name, text)
            values["rules_files"] = os.path.join(node.dir, "rules*.xml")
        values.update(options)
        values.update(own)
        values = {k: v for k, v in values.items() if v is not None}
        text = "[inet_http_server]\nport=*:%d\n" % node.port
        ctl = ""
        for key, value in (http_options or {}).items():
            text += "%s=%s\n" % (key, value)
            ctl += "%s=%s\n" % (key, value)
        text += (
            "[supervisord]\nlogfile=%%(here)s/supervisord.log\npidfile=%%(here)s/supervisord.pid\n"
            "childlogdir=%%(here)s\nidentifier=%s\nloglevel=info\n"
            "[rpcinterface:supervisor]\n"
            "supervisor.rpcinterface_factory = supervisor.rpcinterface:make_main_rpcinterface\n"
            "[supervisorctl]\nserverurl=http://localhost:%d\n%s" % (node.nick, node.port, ctl)
        )
        text += "[rpcinterface:supvisors]\nsupervisor.rpcinterface_factory = %s\n" % FACTORY
        text += "".join("%s = %s\n" % kv for kv in values.items())
        text += "[ctlplugin:supvisors]\nsupervisor.ctl_factory = %s\n" % CTL_FACTORY
        text += programs.get(node.nick, "") if isinstance(programs, dict) else programs
        node.write("supervisord.conf", text)

    # identification
    def nick_of(self, ident):
        for node in self.nodes:
            if ident == node.ident:
                return node.nick
        return ident

    def idents(self, *nicks):
        return [self[nick].ident for nick in nicks]

    # common state
    def up(self):
        return [n for n in self.nodes if n.alive() and not n.paused]

    def wait_state(self, *names, timeout=UP, nodes=None):
        targets = nodes or self.up()
        wait_until(
            lambda: all(n.state() in names for n in targets),
            timeout,
            "%s in %s" % ([n.nick for n in targets], "/".join(names)),
        )

    def wait_operation(self, timeout=UP, nodes=None):
        """All the nodes in OPERATION with the same master and all of each other RUNNING."""
        targets = nodes or self.up()

        def ready():
            masters = set()
            dead = [n for n in targets if not n.alive()]
            if dead:
                raise RuntimeError("%s ended: %s" % (dead, dead[0].logs()[-1500:]))
            for node in targets:
                status = proxy(node.port, 5).supvisors.get_supvisors_state()
                if status["fsm_statename"] != "OPERATION" or status["starting_jobs"]:
                    return False
                if any(status["instance_states"].get(n.ident) != "RUNNING" for n in targets):
                    return False
                masters.add(status["master_identifier"])
            return len(masters) == 1 and "" not in masters

        try:
            wait_until(ready, timeout, "common OPERATION")
        except Timeout as exc:
            raise Timeout("%s: %s" % (exc, {n.nick: (n.state(), n.alive()) for n in targets}))
        return self

    def master(self):
        """The node which all of those that are up call the master."""
        names = {n.master() for n in self.up()}
        assert len(names) == 1, names
        return self[self.nick_of(names.pop())]

    # traces left by the programs
    def _wait_start_lines(self):
        """Waits until each program that is already spawned has logged its start."""
        for node in self.up():
            for pid in children_of(node.pid):
                wait_started(pid)

    @staticmethod
    def _moment(stamp):
        """Returns the time of a line. A start counts from the spawn, however late the program has logged it."""
        logged, _, ticks = stamp.partition("/")
        return min(float(logged), spawn_time(ticks)) if ticks else float(logged)

    def activity(self, *verbs):
        """[(time, verb, name, node, rest)] in order."""
        self._wait_start_lines()
        out = []
        with open(self.log) as stream:
            for line in stream:
                parts = line.split()
                if len(parts) >= 4 and (not verbs or parts[1] in verbs):
                    out.append((self._moment(parts[0]), parts[1], parts[2], parts[3], parts[4:]))
        return sorted(out, key=lambda x: x[0])

    def mark(self):
        """The activity so far is forgotten."""
        self._wait_start_lines()
        open(self.log, "w").close()

    # end
    def sweep(self, nick=None):
        """kill -9 what carries the mark of this cluster (of one of its nodes) in its environment."""
        cluster_mark = b"CONFORMANCE_CLUSTER=" + self.tag.encode()
        node_mark = b"CONFORMANCE_NODE=" + nick.encode() if nick else None
        for _ in range(3):
            found = 0
            for name in os.listdir("/proc"):
                if not name.isdigit() or int(name) == os.getpid():
                    continue
                try:
                    with open("/proc/%s/environ" % name, "rb") as stream:
                        env = stream.read().split(b"\0")
                except OSError:
                    continue
                if cluster_mark in env and (node_mark is None or node_mark in env):
                    found += 1
                    try:
                        os.kill(int(name), signal.SIGKILL)
                    except OSError:
                        pass
            if not found:
                return
            time.sleep(0.05)

    def close(self):
        if self not in Cluster.opened:
            return
        Cluster.opened.remove(self)
        for node in self.nodes:
            if node.alive():
                node.popen.kill()
        for node in self.nodes:
            if node.popen is not None:
                node.popen.wait()
        self.sweep()
        self.lock.close()
        if os.environ.get("CLUSTER_KEEP"):
            print("kept: %s" % self.dir, file=sys.stderr)
        else:
            shutil.rmtree(self.dir, ignore_errors=True)


def _close_all(*_):
    for cluster in list(Cluster.opened):
        cluster.close()


def _terminated(*_):
    sys.exit(1)


# whatever happens, the nodes do not outlive this process
atexit.register(_close_all)
if threading.current_thread() is threading.main_thread():
    signal.signal(signal.SIGTERM, _terminated)


# ---------------------------------------------------------------- events
class Events:
    """Collects (header, body) couples in a thread; a base for the two links."""

    def __init__(self):
        self.items = []
        self.cond = threading.Condition()
        self.closed = False

    def _push(self, header, body):
        with self.cond:
            self.items.append((time.time(), header, body))
            self.cond.notify_all()

    def all(self, header=None):
        with self.cond:
            return [body for _, h, body in self.items if header in (None, h)]

    def headers(self):
        with self.cond:
            return {h for _, h, _ in self.items}

    def clear(self):
        with self.cond:
            self.items.clear()

    def wait(self, header, predicate=lambda body: True, timeout=PATIENCE):
        """First event of this header that satisfies the predicate, past or to come."""
        deadline = time.monotonic() + timeout * SLOW
        with self.cond:
            while True:
                for _, h, body in self.items:
                    if h == header and predicate(body):
                        return body
                left = deadline - time.monotonic()
                if left <= 0:
                    raise Timeout(
                        "no %s event as expected in %s s, got %s"
                        % (header, timeout * SLOW, [(h, b) for _, h, b in self.items][-8:])
                    )
                self.cond.wait(left)


class WsEvents(Events):
    """A small websocket client (RFC 6455), text messages only."""

    def __init__(self, port, path="all", host=None, timeout=PATIENCE):
        super().__init__()
        host = host or HOST
        deadline = time.monotonic() + timeout * SLOW
        while True:
            try:
                self.sock = socket.create_connection((host, port), 10)
                break
            except OSError as exc:
                if time.monotonic() > deadline:
                    raise Timeout("no websocket on port %d in %s s" % (port, timeout * SLOW)) from exc
                time.sleep(0.5)
        key = base64.b64encode(os.urandom(16)).decode()
        self.sock.sendall(
            (
                "GET /%s HTTP/1.1\r\nHost: %s:%d\r\nUpgrade: websocket\r\n"
                "Connection: Upgrade\r\nSec-WebSocket-Key: %s\r\n"
                "Sec-WebSocket-Version: 13\r\n\r\n" % (path, host, port, key)
            ).encode()
        )
        head = b""
        while b"\r\n\r\n" not in head:
            chunk = self.sock.recv(1)
            if not chunk:
                raise OSError("websocket: closed during the handshake: %r" % head)
            head += chunk
        self.status = int(head.split()[1])
        self.response = head.decode("latin-1")
        guid = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        self.accept_expected = base64.b64encode(hashlib.sha1((key + guid).encode()).digest()).decode()
        if self.status != 101:
            raise OSError("websocket: refused: %s" % self.response)
        self.raw = []
        self.opcodes = []
        self.sock.settimeout(None)
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def _read(self, count):
        data = b""
        while len(data) < count:
            chunk = self.sock.recv(count - len(data))
            if not chunk:
                raise OSError("closed")
            data += chunk
        return data

    def _send(self, opcode, payload=b""):
        mask = os.urandom(4)
        body = bytes(b ^ mask[i % 4] for i, b in enumerate(payload))
        self.sock.sendall(bytes([0x80 | opcode, 0x80 | len(payload)]) + mask + body)

    def _run(self):
        message = b""
        try:
            while True:
                first, second = self._read(2)
                size = second & 0x7F
                if size == 126:
                    (size,) = struct.unpack(">H", self._read(2))
                elif size == 127:
                    (size,) = struct.unpack(">Q", self._read(8))
                mask = self._read(4) if second & 0x80 else None
                data = self._read(size)
                if mask:
                    data = bytes(b ^ mask[i % 4] for i, b in enumerate(data))
                opcode = first & 0x0F
                if opcode == 8:
                    break
                if opcode == 9:
                    self._send(10, data)
                    continue
                if opcode == 10:
                    continue
                if opcode:
                    self.opcodes.append(opcode)
                message += data
                if first & 0x80:
                    text, message = message.decode("utf-8"), b""
                    self.raw.append(text)
                    header, body = json.loads(text)
                    self._push(header, body)
        except (OSError, ValueError):
            pass
        self.closed = True
        with self.cond:
            self.cond.notify_all()

    def close(self):
        for action in (lambda: self._send(8), lambda: self.sock.shutdown(socket.SHUT_RDWR), self.sock.close):
            try:
                action()
            except OSError:
                pass
        self.thread.join(5)


class ZmqEvents(Events):
    """Subscriber of the ZMQ link. Raises SkipTest without the zmq module."""

    def __init__(self, port, *headers, host=None):
        super().__init__()
        try:
            import zmq
        except ImportError:
            raise unittest.SkipTest("the zmq module is not importable")
        self.sock = zmq.Context.instance().socket(zmq.SUB)
        self.sock.setsockopt(zmq.LINGER, 0)
        for header in headers or ("",):
            self.sock.setsockopt(zmq.SUBSCRIBE, header.encode())
        self.sock.connect("tcp://%s:%d" % (host or HOST, port))
        self.parts = []
        self.stopping = False
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def _run(self):
        while not self.stopping:
            if self.sock.poll(200):
                parts = self.sock.recv_multipart()
                self.parts.append(len(parts))
                self._push(parts[0].decode("utf-8"), json.loads(parts[1].decode("utf-8")))
        self.sock.close()

    def close(self):
        self.stopping = True
        self.thread.join(5)


# ---------------------------------------------------------------- base class of the tests
class ClusterCase(unittest.TestCase):
    """Assertions shared by the cases. Numbers: an int is accepted where a double is expected only
    if the test says so."""

    maxDiff = None

    def assertFault(self, code, call, *args, text=None, regex=None):
        with self.assertRaises(xmlrpc.client.Fault) as caught:
            call(*args)
        fault = caught.exception
        self.assertEqual(code, fault.faultCode, fault.faultString)
        if text is not None:
            self.assertEqual(text, fault.faultString)
        if regex is not None:
            self.assertRegex(fault.faultString, regex)
        return fault

    def assertShape(self, shape, payload):
        """Same keys, and exactly the type given for every one of them."""
        self.assertIsInstance(payload, dict)
        self.assertEqual(sorted(shape), sorted(payload))
        for key, kind in shape.items():
            kinds = kind if isinstance(kind, tuple) else (kind,)
            self.assertIn(type(payload[key]), kinds, "%s=%r" % (key, payload[key]))


def table(text):
    """Lines of a control output as lists of words."""
    return [line.split() for line in text.splitlines() if line.strip()]


# ---------------------------------------------------------------- a cluster for reading
def sample(**options):
    """Three nodes with a bit of everything, at rest: nothing starts by itself.

    managed applications: app (one, two, three), nums (homogeneous), badapp, load, single, brief,
    ghost, empty; unmanaged: loose (lo1, lo2), plain, and only2 which n2 alone knows.
    """
    common = (
        program("one", startsecs=1)
        + program("two")
        + program("three")
        + program("plain")
        + program("lo1")
        + program("lo2")
        + program("num", "%(here)s/prog.sh num_%(process_num)02d", numprocs=3, process_name="num_%(process_num)02d")
        + broken("bad")
        + once("short", 1)
        + program("ghost", "/no/such/file")
        + program("heavy")
        + program("heavy2")
        + program("mono1")
        + program("mono2")
        + program("empty")
        + group("app", "one", "two", "three")
        + group("loose", "lo1", "lo2")
        + group("nums", "num")
        + group("badapp", "bad")
        + group("load", "heavy", "heavy2")
        + group("single", "mono1", "mono2")
        + group("brief", "short")
    )
    text = rules(
        alias("duo", "n2,n3"),
        model("base", identifiers="duo", expected_loading=5),
        app(
            "app",
            [
                prg("one", start_sequence=1, required="true", expected_loading=10),
                prg("two", start_sequence=2, stop_sequence=1, identifiers="n2"),
                prg("three", reference="base"),
            ],
            stop_sequence=3,
        ),
        app("nums", [prg(pattern="num_", identifiers="#", start_sequence=1)]),
        app("badapp", [prg("bad", start_sequence=1, required="true")]),
        app("load", [prg(pattern="heavy", expected_loading=60)]),
        app(
            "single",
            [prg(pattern="mono", start_sequence=1, expected_loading=5)],
            distribution="SINGLE_INSTANCE",
            identifiers="n3,n2",
            starting_strategy="LESS_LOADED",
            starting_failure_strategy="CONTINUE",
            running_failure_strategy="STOP_APPLICATION",
            operational_status="all('mono.*')",
        ),
        app("brief", [prg("short", start_sequence=1, wait_exit="true")]),
        app("ghost", [prg("ghost", start_sequence=1)]),
        app("empty"),
    )
    values = {"event_link": "WS"}
    values.update(options.pop("options", {}))
    own = {"n1": {"stereotypes": "front"}, "n2": {"stereotypes": "back"}, "n3": {"stereotypes": "back"}}
    for nick, more in options.pop("node_options", {}).items():
        own[nick].update(more)
    return Cluster(
        programs={"n1": common, "n2": common + program("only2"), "n3": common},
        rules=text,
        options=values,
        node_options=own,
        **options,
    )


# types of the results, key by key
STATE_MODES = {
    "identifier": str,
    "nick_identifier": str,
    "now_monotonic": float,
    "fsm_statecode": int,
    "fsm_statename": str,
    "degraded_mode": bool,
    "discovery_mode": bool,
    "master_identifier": str,
    "starting_jobs": bool,
    "stopping_jobs": bool,
    "instance_states": dict,
}
SUPVISORS_STATE = dict(STATE_MODES, starting_jobs=list, stopping_jobs=list)
# remote_time and local_time are documented as float; the reference sends whole seconds
INSTANCE_INFO = {
    "identifier": str,
    "nick_identifier": str,
    "node_name": str,
    "port": int,
    "statecode": int,
    "statename": str,
    "loading": int,
    "process_failure": bool,
    "remote_sequence_counter": int,
    "remote_time": (int, float),
    "remote_mtime": float,
    "local_sequence_counter": int,
    "local_time": (int, float),
    "local_mtime": float,
}
APPLICATION_INFO = {
    "application_name": str,
    "managed": bool,
    "now_monotonic": float,
    "statecode": int,
    "statename": str,
    "major_failure": bool,
    "minor_failure": bool,
}
PROCESS_INFO = {
    "application_name": str,
    "process_name": str,
    "now_monotonic": float,
    "statecode": int,
    "statename": str,
    "expected_exit": bool,
    "last_event_mtime": float,
    "identifiers": list,
    "extra_args": str,
}
LOCAL_INFO = {
    "name": str,
    "group": str,
    "state": int,
    "statename": str,
    "start": int,
    "stop": int,
    "now": (int, float),
    "pid": int,
    "description": str,
    "spawnerr": str,
    "expected": bool,
    "start_monotonic": float,
    "stop_monotonic": float,
    "now_monotonic": float,
    "extra_args": str,
    "startsecs": int,
    "stopwaitsecs": int,
    "process_index": int,
    "program_name": str,
    "disabled": bool,
    "has_stdout": bool,
    "has_stderr": bool,
}
INNER_INFO = dict(LOCAL_INFO, local_mtime=float, event_time=float, uptime=(int, float), has_crashed=bool)
APPLICATION_RULES = {
    "application_name": str,
    "managed": bool,
    "distribution": str,
    "identifiers": list,
    "start_sequence": int,
    "stop_sequence": int,
    "starting_strategy": str,
    "starting_failure_strategy": str,
    "running_failure_strategy": str,
    "status_formula": str,
}
PROCESS_RULES = {
    "application_name": str,
    "process_name": str,
    "identifiers": list,
    "start_sequence": int,
    "stop_sequence": int,
    "required": bool,
    "wait_exit": bool,
    "expected_loading": int,
    "starting_failure_strategy": str,
    "running_failure_strategy": str,
}
PREDICTION = {
    "application_name": str,
    "process_name": str,
    "state": str,
    "forced_reason": str,
    "running_identifiers": list,
}

BAD_STARTING_STRATEGY = (
    "string expected in ['CONFIG', 'LESS_LOADED', 'MOST_LOADED', 'LOCAL', 'LESS_LOADED_NODE', 'MOST_LOADED_NODE']"
)
