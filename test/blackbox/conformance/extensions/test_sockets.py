"""Sockets that the daemon holds for a program."""

import json
import os
import re
import socket
import threading

from harness import PATIENCE, Case, SharedCase, cases, free_port, wait_until

# Answers each connection with "NAME PID", finishes the one at hand when it is stopped.
# argv: NAME [seconds before it serves]
SERVER = r"""
import os, signal, socket, sys, time
stop = []
signal.signal(signal.SIGTERM, lambda *a: stop.append(1))
time.sleep(float(sys.argv[2]) if len(sys.argv) > 2 else 0)
if os.environ.get('LISTEN_PID') != str(os.getpid()): sys.exit('no socket for me')
s = socket.socket(fileno=3)
s.settimeout(0.1)
while not stop:
    try: c = s.accept()[0]
    except (socket.timeout, BlockingIOError): continue
    c.settimeout(5)
    c.sendall(('%s %d' % (sys.argv[1], os.getpid())).encode())
    c.close()
"""

# Writes what it was given to the file argv[1].
GIVEN = r"""
import json, os, socket, sys, time
env = {k: v for k, v in os.environ.items() if k.startswith('LISTEN_')}
got = []
for fd in range(3, 3 + int(env.get('LISTEN_FDS', 0))):
    s = socket.socket(fileno=fd)
    name = s.getsockname()
    got.append([name if isinstance(name, str) else '%s:%d' % name[:2],
                s.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN), os.get_blocking(fd)])
with open(sys.argv[1] + '.tmp', 'w') as f: json.dump([env, got, os.getpid()], f)
os.rename(sys.argv[1] + '.tmp', sys.argv[1])
time.sleep(1000)
"""
FILES = {"server.py": SERVER, "given.py": GIVEN}


def prog(name="p", script="server.py", argument="", **options):
    options.setdefault("startsecs", 0)
    return "[program:%s]\ncommand=@PY@ @DIR@/%s %s %s\n%s\n" % (
        name,
        script,
        name if script == "server.py" else "@DIR@/%s.json" % name,
        argument,
        "\n".join("%s=%s" % kv for kv in options.items()),
    )


def ask(address, timeout=PATIENCE):
    """What the server at a port or path answers to a new connection."""
    kind = socket.AF_UNIX if isinstance(address, str) else socket.AF_INET
    with socket.socket(kind, socket.SOCK_STREAM) as s:
        s.settimeout(timeout)
        s.connect(address if isinstance(address, str) else ("127.0.0.1", address))
        return s.recv(100).decode()


class Stream:
    """Connects again and again until the block ends; every failure is kept."""

    def __init__(self, address):
        self.address, self.answers, self.errors = address, [], []
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        while not self.ended.wait(0.01):
            try:
                answer = ask(self.address)
                if not answer:
                    raise OSError("closed without an answer")
                self.answers.append(answer)
            except OSError as e:
                self.errors.append(repr(e))

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()


class Held(Case):
    def sockets(self, config, **kw):
        return self.daemon(config, files=FILES, **kw)

    def given(self, d, name="p"):
        return json.loads(d.wait_file(name + ".json"))

    def test_handed_over_as_systemd_does(self):
        d = self.sockets(prog(script="given.py", sockets="tcp://127.0.0.1:@PORT@, admin=unix://@DIR@/a.sock"))
        env, got, pid = self.given(d)
        self.assertEqual(env, {"LISTEN_FDS": "2", "LISTEN_PID": str(pid), "LISTEN_FDNAMES": "p:admin"})
        self.assertEqual(got, [["127.0.0.1:%d" % d.port, 1, True], [d.path("a.sock"), 1, True]])
        self.assertEqual(d.info("p")["pid"], pid)

    def test_without_sockets_nothing_is_handed_over(self):
        d = self.sockets(prog(script="given.py"))
        self.assertEqual(self.given(d)[:2], [{}, []])

    def test_client_waits_for_a_slow_start(self):
        d = self.sockets(prog(argument="1.5", sockets="tcp://127.0.0.1:@PORT@"))
        self.assertRegex(ask(d.port), r"^p \d+$")

    def test_nobody_is_refused_over_restarts(self):
        d = self.sockets(prog(sockets="tcp://127.0.0.1:@PORT@"))
        first = ask(d.port)
        with Stream(d.port) as stream:
            for _ in range(3):
                r = d.ctl("restart", "p")
                self.assertEqual(r.out, "p: stopped\np: started\n")
                pid = d.info("p")["pid"]
                wait_until(lambda: "p %d" % pid in stream.answers, what="the new process")
        self.assertEqual(stream.errors, [])
        self.assertEqual(len(set(stream.answers) | {first}), 4)

    def test_nobody_is_refused_over_an_update(self):
        d = self.sockets(prog(sockets="tcp://127.0.0.1:@PORT@"))
        old = ask(d.port)
        with Stream(d.port) as stream:
            d.configure(prog(sockets="tcp://127.0.0.1:@PORT@", environment="NEW=1"))
            self.assertEqual(d.ctl("update").out, "p: stopped\np: updated process group\n")
            wait_until(lambda: stream.answers and stream.answers[-1] != old, what="the new one")
        self.assertEqual(stream.errors, [])

    def test_nobody_is_refused_over_a_reload(self):
        d = self.sockets(prog(sockets="unix://@DIR@/a.sock"))
        old = ask(d.path("a.sock"))
        with Stream(d.path("a.sock")) as stream:
            self.assertEqual(d.ctl("reload").out, "Restarted supervisord\n")
            wait_until(lambda: stream.answers and stream.answers[-1] != old, what="the new one")
        self.assertEqual(stream.errors, [])

    def test_open_while_the_program_is_stopped(self):
        d = self.sockets(prog(autostart="false", sockets="tcp://127.0.0.1:@PORT@"))
        with socket.create_connection(("127.0.0.1", d.port), 5) as s:
            s.settimeout(0.7)
            self.assertRaises(socket.timeout, s.recv, 1)
            self.assertEqual(d.state("p"), "STOPPED")  # a connection starts nothing
            d.rpc.startProcess("p")
            s.settimeout(PATIENCE)
            self.assertEqual(s.recv(100).decode(), "p %d" % d.info("p")["pid"])

    def test_all_numprocs_share_them(self):
        d = self.sockets(prog(sockets="tcp://127.0.0.1:@PORT@", numprocs=2, process_name="p%(process_num)d"))
        d.wait_all()
        want = {"p %d" % i["pid"] for i in d.rpc.getAllProcessInfo()}
        self.assertEqual(len(want), 2)
        ask(d.port)
        d.rpc.stopProcess("p:p0")
        self.assertEqual(ask(d.port), "p %d" % d.info("p:p1")["pid"])
        d.rpc.startProcess("p:p0")
        d.rpc.stopProcess("p:p1")
        self.assertEqual(ask(d.port), "p %d" % d.info("p:p0")["pid"])

    def test_closed_when_no_longer_configured(self):
        d = self.sockets(
            prog(sockets="tcp://127.0.0.1:@PORT@, unix://@DIR@/a.sock")
            + "[program:q]\ncommand=/bin/sleep 1000\nstartsecs=0\n"
        )
        ask(d.port)
        d.configure("[program:q]\ncommand=/bin/sleep 1000\nstartsecs=0\n")
        self.assertEqual(d.ctl("update").out, "p: stopped\np: removed process group\n")
        self.assertRaises(ConnectionRefusedError, ask, d.port)
        self.assertFalse(os.path.exists(d.path("a.sock")))

    def test_address_in_use_is_a_failed_start(self):
        port = free_port()
        with socket.socket() as other:
            other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            other.bind(("127.0.0.1", port))
            other.listen()
            d = self.sockets(prog(sockets="tcp://127.0.0.1:%d" % port, startretries=0) + prog("q", script="given.py"))
            self.assertIn(str(port), d.wait_state("p", "FATAL")["spawnerr"])
            d.wait_state("q", "RUNNING")
        self.assertIs(d.rpc.startProcess("p"), True)
        self.assertRegex(ask(port), r"^p \d+$")


class Refused(SharedCase):
    CONFIG = "[program:p]\ncommand=/bin/sleep 1000\nsockets=unix://@DIR@/taken.sock\n"

    @cases(
        scheme=("gopher://127.0.0.1:70",),
        port_missing=("tcp://127.0.0.1",),
        port=("tcp://127.0.0.1:99999",),
        relative=("unix://a.sock",),
        twice=("unix://@DIR@/taken.sock",),
    )
    def test_reread(self, value):
        self.d.configure(self.CONFIG + "[program:q]\ncommand=/bin/true\nsockets=%s\n" % value)
        # with one address in two programs either of them may be named
        lines = [
            str(i)
            for i, line in enumerate(self.d.read("supervisord.conf").splitlines(), 1)
            if line.startswith("sockets=")
        ]
        r = self.d.ctl("reread")
        self.assertEqual(r.rc, 1, "accepted: %r" % r)
        for part in (re.escape(self.d.conf), r"\b(%s)\b" % "|".join(lines), r"program:[pq]\b", r"\bsockets\b"):
            self.assertRegex(r.out, part)
