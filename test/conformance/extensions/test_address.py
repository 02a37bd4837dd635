"""The address of a program: set before it starts, removed after it has ended, announced, never taken from another host.
See docs/services.md. Each test has a network of its own: a switch, where the clients are, and hosts with one node
each.
"""

import concurrent.futures
import ctypes
import json
import os
import re
import select
import shutil
import socket
import struct
import subprocess
import time
import unittest

import harness
from harness import Case, cases, wait_until

libc = ctypes.CDLL(None, use_errno=True)
CAP_NET_ADMIN = 12
V4, V6 = "10.9.9.50", "fd99::50"

# Answers with NAME. Notes its addresses half a second after SIGTERM, and ends.
# argv: ADDRESS NAME FILE
SERVER = r"""
import os, signal, socket, subprocess, sys, time
def term(*args):
    time.sleep(0.5)
    with open(sys.argv[3], 'w') as f: f.write(subprocess.run(['ip', '-o', 'addr'], stdout=subprocess.PIPE, text=True).stdout)
    os._exit(0)
signal.signal(signal.SIGTERM, term)
s = socket.create_server((sys.argv[1], 8000), family=socket.AF_INET6 if ':' in sys.argv[1] else socket.AF_INET)
while True:
    c = s.accept()[0]
    c.sendall(sys.argv[2].encode())
    c.close()
"""


class Host:
    """A network namespace, held by a process that sleeps."""

    def __init__(self, test):
        self.popen = subprocess.Popen(
            ["unshare", "-n", "sleep", "100000"], stdin=subprocess.DEVNULL, preexec_fn=lambda: libc.prctl(1, 9)
        )  # it ends with this process
        self.pid = self.popen.pid
        test.addCleanup(lambda: (self.popen.kill(), self.popen.wait()))
        wait_until(lambda: harness.read("/proc/%d/comm" % self.pid) == "sleep\n", what="a network namespace")
        self.ip("link set lo up")

    def ip(self, command, check=True):
        p = subprocess.run(
            ["nsenter", "-t", str(self.pid), "-n", "ip"] + command.split(),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        if check and p.returncode:
            raise unittest.SkipTest("ip %s: %s" % (command, p.stdout))
        return p.stdout

    def addresses(self):
        """{address: interface}"""
        return {
            a["local"]: link["ifname"]
            for link in json.loads(self.ip("-j addr"))
            for a in link.get("addr_info", ())
            if "local" in a
        }

    def enter(self):
        fd = os.open("/proc/%d/ns/net" % self.pid, os.O_RDONLY)
        if libc.setns(fd, 0x40000000):
            raise OSError(ctypes.get_errno(), "setns")
        os.close(fd)

    def do(self, function, *args):
        """Call it in this network."""
        with concurrent.futures.ThreadPoolExecutor(1, initializer=self.enter) as pool:
            return pool.submit(function, *args).result()

    def ask(self, address):
        """What the program at this address answers a client here."""

        def connect():
            with socket.create_connection((address, 8000), 8 * harness.SLACK) as s:
                return s.recv(100).decode()

        return self.do(connect)


@unittest.skipIf(
    os.getuid() or not all(map(shutil.which, ("ip", "unshare", "nsenter"))), "needs root, ip, unshare and nsenter"
)
class Network(Case):
    def setUp(self):
        self.switch, self.hosts = Host(self), 0
        for command in (
            "link add br0 type bridge",
            "link set br0 up",
            "addr add 10.9.9.1/24 dev br0",
            "addr add fd99::1/64 dev br0 nodad",
        ):
            self.switch.ip(command)

    def host(self):
        """Another one, with eth0 at 10.9.9.11, 10.9.9.12 …"""
        host, self.hosts = Host(self), self.hosts + 1
        self.switch.ip("link add v%d type veth peer name eth0 netns %d" % (self.hosts, host.pid))
        for command in ("link set v%d master br0", "link set v%d up"):
            self.switch.ip(command % self.hosts)
        for command in (
            "link set eth0 up",
            "addr add 10.9.9.1%d/24 dev eth0" % self.hosts,
            "addr add fd99::1%d/64 dev eth0 nodad" % self.hosts,
        ):
            host.ip(command)
        return host

    def node(self, host, config, preexec=lambda: None, **kw):
        """A daemon on this host."""
        kw.setdefault("files", {"server.py": SERVER})
        return self.daemon(
            config, preexec=lambda: (host.enter(), preexec()), supervisord="state_dir=@DIR@/state\n", **kw
        )

    def why(self, d, name="web"):
        return d.ctl("why", name).out


def prog(name="web", address=V4, answer="one", **options):
    """A server at its address."""
    values = dict(
        command="@PY@ @DIR@/server.py %s %s @DIR@/%s.end" % (address, answer, name),
        address=address if "/" in address else address + ("/64" if ":" in address else "/24"),
        autostart="false",
        autorestart="false",
        startsecs=1,
        startretries=0,
    )
    values.update(options)
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in values.items()))


def sleeper(name="web", **options):
    """A program that needs no address."""
    return prog(name, **dict(dict(command="/bin/sleep 1000"), **options))


class Life(Network):
    @cases(v4=(V4,), v6=(V6,))
    def test_around_the_program(self, address):
        """There before pre_start, and until the program has ended. The program binds to it at once."""
        host = self.host()
        d = self.node(host, prog(address=address, pre_start='/bin/sh -c "ip -o addr > @DIR@/begin"'))
        self.assertNotIn(address, host.addresses())
        d.rpc.startProcess("web")
        self.assertEqual(("one", "eth0"), (self.switch.ask(address), host.addresses()[address]))
        self.assertIn(address + "/", d.read("begin"))
        d.rpc.stopProcess("web")
        self.assertNotIn(address, host.addresses())
        self.assertIn(address + "/", d.read("web.end"))

    def test_automatic_restart(self):
        """The address stays."""
        host = self.host()
        d = self.node(
            host,
            sleeper(command='/bin/sh -c "echo x >> @DIR@/starts; sleep 1.5; exit 1"', startsecs=1, autorestart="true"),
        )
        d.rpc.startProcess("web")
        monitor = subprocess.Popen(
            ["nsenter", "-t", str(host.pid), "-n", "ip", "-o", "monitor", "address"], stdout=subprocess.PIPE
        )
        try:
            d.wait_file("starts", "x\nx\nx\n")
        finally:
            monitor.kill()
        self.assertNotIn(V4.encode(), monitor.communicate()[0])
        self.assertIn(V4, host.addresses())
        d.rpc.stopProcess("web")
        self.assertNotIn(V4, host.addresses())

    def test_shared(self):
        """By two programs of a node: it goes with the last one."""
        host = self.host()
        d = self.node(host, sleeper("one") + sleeper("two"))
        for name in ("one", "two"):
            d.rpc.startProcess(name)
        for name, there in (("one", True), ("two", False)):
            d.rpc.stopProcess(name)
            self.assertEqual(there, V4 in host.addresses())

    def test_address_of_the_host(self):
        """It was there before, and stays. Only the other one goes."""
        host = self.host()
        d = self.node(host, sleeper(address="10.9.9.11/24, %s/24" % V4))
        d.rpc.startProcess("web")
        self.assertIn(V4, host.addresses())
        d.rpc.stopProcess("web")
        self.assertEqual((True, False), ("10.9.9.11" in host.addresses(), V4 in host.addresses()))


class Neighbours(Network):
    def announced(self, address, start):
        """Whether the neighbours are told within a few seconds after start()."""
        packets = self.switch.do(lambda: socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3)))
        self.addCleanup(packets.close)
        start()
        end = time.monotonic() + 5 * harness.SLACK
        while select.select([packets], [], [], max(0, end - time.monotonic()))[0]:
            frame = packets.recv(2000)
            (kind,) = struct.unpack("!H", frame[12:14])
            if kind == 0x806 and frame[28:32] == frame[38:42] == socket.inet_aton(V4) and address == V4:
                return True
            if (
                kind == 0x86DD
                and frame[20] == 58
                and frame[54] == 136
                and frame[62:78] == socket.inet_pton(socket.AF_INET6, V6)
                and address == V6
            ):
                return True
        return False

    @cases(v4=(V4,), v6=(V6,))
    def test_announced(self, address):
        d = self.node(self.host(), sleeper(address=address))
        self.assertTrue(self.announced(address, lambda: d.rpc.startProcess("web")))

    def test_moves_to_another_host(self):
        """A client that knows the first host finds the second one at once."""
        first, second = self.host(), self.host()
        a, b = self.node(first, prog()), self.node(second, prog(answer="two"))
        a.rpc.startProcess("web")
        self.assertEqual("one", self.switch.ask(V4))
        a.rpc.stopProcess("web")
        b.rpc.startProcess("web")
        self.assertEqual("two", self.switch.ask(V4))

    def test_in_use_elsewhere(self):
        host = self.host()
        self.switch.ip("addr add %s/32 dev br0" % V4)
        d = self.node(host, sleeper(command='/bin/sh -c "echo x > @DIR@/ran; sleep 1000"'))
        self.assertFault(50, None, d.rpc.startProcess, "web")
        self.assertIn(V4, self.why(d))
        self.assertEqual((False, "FATAL", ""), (V4 in host.addresses(), d.state("web"), d.read("ran")))
        self.switch.ip("addr del %s/32 dev br0" % V4)
        d.rpc.startProcess("web")
        self.assertIn(V4, host.addresses())


class Refused(Network):
    def test_without_the_right(self):
        def drop():
            if libc.prctl(24, CAP_NET_ADMIN, 0, 0, 0):
                raise OSError(ctypes.get_errno(), "prctl")

        host = self.host()
        d = self.node(host, sleeper() + "[program:other]\ncommand=/bin/sleep 1000\nstartsecs=0\n", drop)
        self.assertFault(50, None, d.rpc.startProcess, "web")
        self.assertRegex(self.why(d), r"%s.*CAP_NET_ADMIN|CAP_NET_ADMIN.*%s" % (re.escape(V4), re.escape(V4)))
        self.assertEqual(("RUNNING", "FATAL"), (d.state("other"), d.state("web")))

    def test_interface(self):
        host = self.host()
        host.ip("link add eth1 type veth peer name other")
        host.ip("link set eth1 up")
        host.ip("link set other up")
        d = self.node(
            host,
            sleeper(address="10.7.7.50/24@eth1")
            + sleeper("lost", address="10.7.8.50/24")
            + sleeper("typo", address="10.7.7.51/24@eth9"),
        )
        d.rpc.startProcess("web")
        self.assertEqual("eth1", host.addresses()["10.7.7.50"])
        for name, word in (("lost", "10.7.8.50"), ("typo", "eth9")):
            self.assertFault(50, None, d.rpc.startProcess, name)
            self.assertIn(word, self.why(d, name))
