"""The clusters of cluster_harness on the machines of network.py, for tests of rules files and ownership.

A test can cut and heal the network, freeze or kill a node, and remove its state. The program pulse.py records what runs
at which moment. The tests are skipped without root and iproute2.
"""

import contextlib
import itertools
import re
import urllib.parse

import cluster_harness
from cluster_harness import *
from network import Switch, inside, send
from network import ip as ip

_ports = {}  # port: node. Nodes of one test process have different ports, whatever their network
_blocks = itertools.count()

PULSE = (
    '''#!%s -SE
"""pulse.py NAME [STOP [LAST]]: notes every 20 ms that it is there, with its token and the text of its lease file. It takes STOP
seconds to end after SIGTERM, and ends by itself after LAST seconds (0: never)."""
import os, signal, sys, time
name, stop, last = (sys.argv[1:] + ['0', '0'])[:3]
out = os.open('%%s.%%s' %% (os.environ['CLUSTER_LOG'], os.environ['CONFORMANCE_NODE']), os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o666)
token, file = os.environ.get('SUPVISORS_FENCING_TOKEN', '-'), os.environ.get('SUPVISORS_LEASE_FILE')
end = time.monotonic() + float(last) if float(last) else float('inf')

def note(verb):
    now = time.monotonic()              # before the file is read: what it says then can only be newer
    try:
        with open(file) as stream:
            lease = ' '.join(stream.read().split()) or 'empty'
    except (OSError, TypeError) as e:
        lease = '-' if file is None else type(e).__name__
    os.write(out, ('%%.4f %%s %%s %%d %%s %%s\\n' %% (now, verb, name, os.getpid(), token, lease)).encode())

def told(*_):
    global end
    note('told')
    end = min(end, time.monotonic() + float(stop))

signal.signal(signal.SIGTERM, told)
note('start')
while time.monotonic() < end:
    time.sleep(0.02)
    note('pulse')
note('end')
'''
    % sys.executable
)


def pulse(name, stop=0, last=0, **options):
    """Text of a [program:name] section that runs pulse.py."""
    options.setdefault("stopwaitsecs", 1)
    return program(name, "%%(here)s/pulse.py %s %s %s" % (name, stop, last), **options)


class _Connection(http.client.HTTPConnection):
    def __init__(self, node, timeout):
        super().__init__("127.0.0.1", node.port, timeout=timeout)
        self.node = node

    def connect(self):
        with inside(self.node.space):
            super().connect()


class _Transport(cluster_harness._Transport):
    def make_connection(self, host):
        host, self._extra_headers, _ = self.get_host_info(host)
        return _Connection(_ports[int(host.rpartition(":")[2])], self.timeout)


# Every call sends this login. Nodes ask for it with http=LOGIN, and ignore it otherwise.
LOGIN = {"username": "harness", "password": "secret"}

_plain_proxy = cluster_harness.proxy


def proxy(port, timeout=60, host=None):
    """From within the host of the node, so it answers also when its network is cut."""
    if port not in _ports:
        return _plain_proxy(port, timeout, host)
    url = "http://%s:%s@127.0.0.1:%d/RPC2" % (LOGIN["username"], LOGIN["password"], port)
    return xmlrpc.client.ServerProxy(url, transport=_Transport(timeout * SLOW))


cluster_harness.proxy = proxy


# ---------------------------------------------------------------- what the programs tell
class Run:
    """One life of a process."""

    def __init__(self, node, name, pid, token):
        self.node, self.name, self.pid = node, name, pid
        self.token = int(token) if token.isdigit() else token  # '-' for none
        self.first = self.last = self.told = None  # CLOCK_MONOTONIC; told is when SIGTERM came
        self.leases = []  # (moment, text of the lease file)

    def __repr__(self):
        return "%s on %s: %.2f to %.2f, pid %d, token %s" % (
            self.name,
            self.node,
            self.first,
            self.last,
            self.pid,
            self.token,
        )

    @property
    def until(self):
        """The end of the last lease that it has seen, 0 without one."""
        found = [float(text.split()[1]) for _, text in self.leases if re.fullmatch(r"\d+ \d+(\.\d+)?", text)]
        return max(found, default=0)

    @property
    def there(self):
        """Whether the kernel has it, also frozen. What only waits for its parent is gone."""
        try:
            with open("/proc/%d/stat" % self.pid) as stream:
                return stream.read().rpartition(")")[2].split()[0] not in "ZX"
        except (OSError, IndexError):
            return False

    def late(self):
        """What it has seen of its lease that was over while it ran, or was no lease."""
        return [
            "%.2f: %s" % (now, text)
            for now, text in self.leases
            if not re.fullmatch(r"\d+ \d+(\.\d+)?", text) or float(text.split()[1]) < now
        ]


# ---------------------------------------------------------------- nodes and their network
class Host(Node):
    def __init__(self, cluster, nick, port, machine):
        super().__init__(cluster, nick, port)
        self.machine, self.address, self.space = machine, machine.address, machine.space
        self.ident = "%s:%d" % (self.address, port)
        _ports[port] = self

    def start(self):
        with inside(self.space):
            return super().start()

    def ctl(self, *args, timeout=90):
        with inside(self.space):
            return super().ctl(*args, timeout=timeout)

    def ops(self, method, *args):
        """ops.METHOD(*args). A node that does not know it fails the case with these words."""
        try:
            return getattr(self.rpc().ops, method)(*args)
        except xmlrpc.client.Fault as fault:
            if fault.faultCode == UNKNOWN_METHOD:
                raise AssertionError("there is no ops.%s" % method) from None
            raise

    def get(self, path):
        """Text of a page, also where it has moved to."""
        connection = _Connection(self, 30 * SLOW)
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            text = answer.read().decode("utf-8", "replace")
        finally:
            connection.close()
        moved = answer.headers.get("Location")
        return self.get(urllib.parse.urljoin(path, moved)) if moved else text

    def pids(self, what="all"):
        """'daemon'; 'programs': it and what it supervises; 'all': also what else there is, like watchdogs."""
        if what == "daemon":
            return [self.pid]
        found = self.machine.pids()
        return found if what == "all" else [pid for pid in found if pid == self.pid or self._supervised(pid)]

    @staticmethod
    def _supervised(pid):
        try:
            with open("/proc/%d/environ" % pid, "rb") as stream:
                return b"SUPERVISOR_PROCESS_NAME=" in stream.read()
        except OSError:
            return False

    def send(self, sig, what):
        send(sig, self.pids(what))

    def freeze(self, what="all"):
        self.send(signal.SIGSTOP, what)
        self.paused = True

    def thaw(self):
        self.send(signal.SIGCONT, "all")
        self.paused = False

    def kill(self, children=True):
        """Kills all processes of the node, or only the daemon. The link stays up, so peers see connections close."""
        if children:
            self.machine.kill_all()
        else:
            self.popen.kill()
        self.popen.wait()
        self.paused = False

    # the disk: what the daemon keeps from one start to the next. It has to be down.
    def disk(self):
        return [os.path.join(self.dir, name) for name in os.listdir(self.dir) if name.endswith(".state")]

    def lose_disk(self):
        assert self.disk(), "no state folder in %s" % os.listdir(self.dir)
        for folder in self.disk():
            shutil.rmtree(folder)

    def copy_disk(self):
        for folder in self.disk():
            shutil.copytree(folder, folder + ".old", dirs_exist_ok=True)

    def old_disk(self):
        """What copy_disk has copied is back."""
        self.lose_disk()
        for name in os.listdir(self.dir):
            if name.endswith(".state.old"):
                shutil.copytree(os.path.join(self.dir, name), os.path.join(self.dir, name[:-4]))


# The options for the quick failover of a LAN. A test gets the default of an option by setting it to None.
QUICK = {"node_timeout": 3, "ownership_lease": 5}


class Net(Cluster):
    """As Cluster, for up to nine nodes; daemon has more lines of [supervisord]. What the program under test does not accept in a
    configuration or in rules fails at once, with its words."""

    def __init__(
        self,
        nodes=("n1", "n2", "n3"),
        programs="",
        rules=None,
        options=None,
        node_options=None,
        http=None,
        daemon=(),
        start=True,
        wait=True,
    ):
        if os.geteuid() or not shutil.which("ip"):
            raise unittest.SkipTest("network namespaces need root and iproute2")
        super().__init__(nodes=(), start=False)
        self.switch = None
        try:
            self._wire(nodes)
            self.supvisors_list = ",".join("<%s>%s" % (n.nick, n.ident) for n in self)
            for node in self:
                self._configure(
                    node,
                    programs,
                    rules,
                    dict({"conciliation_strategy": "SENICIDE", **QUICK}, **options or {}),
                    (node_options or {}).get(node.nick, {}),
                    http,
                )
                with open(node.conf) as stream:
                    text = stream.read()
                node.write(
                    "supervisord.conf",
                    text.replace("[supervisord]\n", "[supervisord]\n" + "".join(line + "\n" for line in daemon)),
                )
                node.write("pulse.py", PULSE)
                os.chmod(os.path.join(node.dir, "pulse.py"), 0o755)
            self.check(self.nodes[0])
            if start:
                for node in self:
                    node.start()
                if wait:
                    self.wait_operation()
        except BaseException:
            self.close()
            raise

    @staticmethod
    def _take_block():
        return PORT_MIN + BLOCK * next(_blocks), socket.socket()  # nobody else is in these networks

    def _wire(self, nicks):
        try:
            self.switch = Switch("" if os.environ.get("CLUSTER_KEEP") else self.dir)
        except OSError as e:
            raise unittest.SkipTest("no network namespaces with bridges here: %s" % e)
        self.hub = self.switch.space
        for i, nick in enumerate(nicks):
            node = Host(self, nick, self.base + 2 * i, self.switch.add(nick, "10.77.0.%d" % (i + 1)))
            self.nodes.append(node)
            self.by_nick[nick] = node

    @staticmethod
    def check(node):
        """A mistake in the configuration or the rules is an AssertionError with its lines."""
        with inside(node.space):
            done = subprocess.run(
                [cluster_harness._which(SUPERVISORD), "check", "-c", node.conf],
                stdin=subprocess.DEVNULL,
                cwd=node.dir,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                universal_newlines=True,
                env=node_env(),
            )
        wrong = [line for line in done.stdout.splitlines() if line.startswith("error:")]
        if wrong:
            raise AssertionError("refused: " + "; ".join(wrong))
        return done.stdout

    def close(self):
        if self not in Cluster.opened:
            return
        super().close()
        for node in self:
            _ports.pop(node.port, None)
        if self.switch:
            self.switch.close()

    # faults
    def cut(self, *groups):
        """Nodes hear only those of their own group; who is in none is with the rest. Each sees its own interface up."""
        self.switch.partition(*groups)
        return time.monotonic()

    def silence(self, nick, *others):
        """What nick sends to the others is lost; what they send arrives."""
        self[nick].machine.silence(*(self[other].machine for other in others))

    def heal(self):
        self.switch.heal()

    def calm(self, *names):
        """All faults are over, all nodes are there, and each of these programs runs once."""
        self.heal()
        for node in self:
            if node.alive():
                node.thaw()
            else:
                node.kill()
                node.start()
        self.wait_operation()
        for name in names:
            wait_until(lambda: len(self.running(name)) == 1, PATIENCE, "one %s" % name)

    # what runs
    def mark(self):
        super().mark()
        for node in self:
            with contextlib.suppress(FileNotFoundError):
                os.truncate("%s.%s" % (self.log, node.nick), 0)

    def runs(self, name):
        """The lives of a program since mark(), by their beginning."""
        found = {}
        for node in self:
            try:
                with open("%s.%s" % (self.log, node.nick)) as stream:
                    lines = stream.read().split("\n")[:-1]
            except FileNotFoundError:
                continue
            for line in lines:
                now, verb, who, pid, token, lease = line.split(" ", 5)
                if who != name:
                    continue
                run = found.get((node.nick, pid))
                if run is None:
                    run = found[node.nick, pid] = Run(node.nick, name, int(pid), token)
                    run.first = float(now)
                run.last = float(now)
                if verb == "told" and not run.told:
                    run.told = run.last
                if lease != "-":
                    run.leases.append((run.last, lease))
        return sorted(found.values(), key=lambda run: run.first)

    def running(self, name):
        """Those that are there now."""
        return [run for run in self.runs(name) if run.there]

    def wait_run(self, name, nicks=None, timeout=PATIENCE, but=()):
        """The run of a program on one of these nodes that is none of those."""
        old = {run.pid for run in but}
        return wait_until(
            lambda: next(
                (run for run in self.running(name) if run.pid not in old and (not nicks or run.node in nicks)), None
            ),
            timeout,
            "%s running on %s" % (name, " or ".join(nicks or ["any node"])),
            0.1,
        )

    def twice(self, name):
        """Pairs of runs that were there at the same moment."""
        runs = self.runs(name)
        return [(a, b) for i, a in enumerate(runs) for b in runs[i + 1 :] if b.first < a.last]


# ---------------------------------------------------------------- cases
def alone(name, **options):
    """Rules of an application that is one program: it runs on n2, else n3, else n1, and is repaired."""
    return app(
        name,
        [prg(name, identifiers="n2,n3,n1", start_sequence=1, running_failure_strategy="RESTART_PROCESS")],
        start_sequence=1,
        **options,
    )


class NetCase(ClusterCase):
    LEASE = QUICK["ownership_lease"]

    def net(self, programs, *elements, lease=None, options=None, **more):
        """A cluster for this case, with these programs and rules."""
        self.lease = lease or self.LEASE
        if lease:
            options = dict(options or {}, ownership_lease=lease)
        net = Net(programs=programs, rules=rules(*elements), options=options, **more)
        self.addCleanup(net.close)
        return net

    def radar(self, stop=0, lease=None, **more):
        """A cluster with one program under QUORUM, and its run on n2."""
        own = {key: more.pop(key) for key in ("stopwaitsecs", "autostart") if key in more}
        net = self.net(pulse("radar", stop, **own), alone("radar", partition_policy="QUORUM"), lease=lease, **more)
        return net, net.wait_run("radar", ["n2"])

    def assertLease(self, run):
        self.assertIsInstance(run.token, int, "no SUPVISORS_FENCING_TOKEN: %r" % run)
        self.assertTrue(run.leases, "no SUPVISORS_LEASE_FILE: %r" % run)
        self.assertEqual([], run.late()[:3], "what the lease file said while it ran: %r" % run)

    def assertKept(self, net, run, seconds):
        """The process is not touched for so long, and nobody else has it."""
        time.sleep(seconds)
        self.assertEqual([run.pid], [r.pid for r in net.runs(run.name)])
        (now,) = net.running(run.name)
        self.assertLease(now)
        return now

    def assertStory(self, net, name):
        """All that the runs of a program have seen: never two, always a lease, tokens that grow with each new owner."""
        runs = net.runs(name)
        self.assertEqual([], net.twice(name), "two at the same moment")
        for run in runs:
            self.assertLease(run)
        for a, b in zip(runs, runs[1:]):
            self.assertGreater(b.token, a.token if b.node != a.node else a.token - 1, "the tokens of %r" % runs)
        return runs

    def assertTaken(self, net, old, since, nicks=None):
        """A lost owner's process comes to run on one of the others: never two, by the leases, in time. Returns its new run."""
        new = net.wait_run(old.name, nicks or [n.nick for n in net if n.nick != old.node], but=[old])
        self.assertFalse(old.there, "the kernel has two: %r" % net.running(old.name))
        time.sleep(1)
        runs = {run.pid: run for run in self.assertStory(net, old.name)}
        old, new = runs[old.pid], runs[new.pid]
        self.assertGreater(new.first, old.until, "it was started before the old lease had ended")
        self.assertLess(new.first - since, self.lease + 15 * SLOW, "the time that it was away")
        return new
