"""The address of a program: set before it starts, removed after it has ended, announced, never taken from another host.
See docs/programs/discovery.md. Each test has a network of its own: a switch, where the clients are, and hosts with one node
each.
"""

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
from harness import Case, cases
from network import Switch, inside, ip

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
    """The network namespace of a machine or of the switch."""

    def __init__(self, space):
        self.space = space

    def ip(self, command):
        try:
            return ip("-n", self.space, *command.split())
        except OSError as error:
            raise unittest.SkipTest(str(error))

    def addresses(self):
        """{address: interface}"""
        return {
            a["local"]: link["ifname"]
            for link in json.loads(self.ip("-j addr"))
            for a in link.get("addr_info", ())
            if "local" in a
        }

    def do(self, function, *args):
        """Call it in this network."""
        with inside(self.space):
            return function(*args)

    def ask(self, address):
        """What the program at this address answers a client here."""

        def connect():
            with socket.create_connection((address, 8000), 8 * harness.SLACK) as s:
                return s.recv(100).decode()

        return self.do(connect)


@unittest.skipIf(os.getuid() or not shutil.which("ip"), "needs root and ip")
class Network(Case):
    def setUp(self):
        self.network = Switch()
        self.addCleanup(self.network.close)
        self.switch = Host(self.network.space)
        self.switch.ip("addr add 10.9.9.1/24 dev b0")
        self.switch.ip("addr add fd99::1/64 dev b0 nodad")

    def host(self):
        """Another one, with eth0 at 10.9.9.11, 10.9.9.12 …"""
        number = 11 + len(self.network.machines)
        host = Host(self.network.add("v%d" % number, "10.9.9.%d" % number).space)
        host.ip("addr add fd99::%d/64 dev eth0 nodad" % number)
        return host

    def node(self, host, config, preexec=lambda: None, **kw):
        """A daemon on this host."""
        kw.setdefault("files", {"server.py": SERVER})
        with inside(host.space):
            return self.daemon(config, preexec=preexec, supervisord="state_dir=@DIR@/state\n", **kw)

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
        d.wait_state("web", "RUNNING")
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
        monitor = subprocess.Popen(["ip", "-n", host.space, "-o", "monitor", "address"], stdout=subprocess.PIPE)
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
        a.wait_state("web", "RUNNING")
        self.assertEqual("one", self.switch.ask(V4))
        a.rpc.stopProcess("web")
        b.rpc.startProcess("web")
        b.wait_state("web", "RUNNING")
        self.assertEqual("two", self.switch.ask(V4))

    def test_in_use_elsewhere(self):
        host = self.host()
        self.switch.ip("addr add %s/32 dev b0" % V4)
        d = self.node(host, sleeper(command='/bin/sh -c "echo x > @DIR@/ran; sleep 1000"'))
        self.assertFault(50, None, d.rpc.startProcess, "web")
        self.assertIn(V4, self.why(d))
        self.assertEqual((False, "FATAL", ""), (V4 in host.addresses(), d.state("web"), d.read("ran")))
        self.switch.ip("addr del %s/32 dev b0" % V4)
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
