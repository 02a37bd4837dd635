"""New versions of a program on three nodes: order, going back, commands, nodes that were away. See docs/apps/deploys.md.
Each release leaves its version in the activity log when it starts."""

# weight: 9
import io
import json
import os
import signal
import subprocess
import tarfile
import tempfile
import time
import xmlrpc.client

import cluster_harness
from cluster_harness import HOST, SLOW, SUPERVISORCTL, Cluster, ClusterCase, group, node_env, program, wait_until
from harness import PATIENCE
from waiting import eventually

LOGIN = "ops:pw"
C = None
# Ends at once on the node that the file `bad` names.
RUN = """#!/bin/sh
test "$(cat bad)" = "$CONFORMANCE_NODE" && { echo "cannot reach db1"; exit 3; }
exec "@LOG@/n1/prog.sh" web "$(cat version)"
"""
# Notes the node, which it knows by its folder. Fails on the node that the file `unready` names.
NOTE = """#!/bin/sh
node=$(pwd -P); node=${node%%/srv/*}; node=${node##*/}
echo "$(date +%%s.%%N) %s $SUPERVISOR_RELEASE $node" >> "@LOG@/activity.log"
test "$(cat unready)" != $node || { echo "no module named shop"; exit 4; }
"""


def proxy_of(login):
    def proxy(port, timeout=60, host=None):
        return xmlrpc.client.ServerProxy("http://%s@%s:%d/RPC2" % (login, host or HOST, port))

    return proxy


def release_cluster(without=(), own="", **options):
    """A cluster whose nodes have the release shop, each in a folder of its own."""
    c = Cluster(start=False, http=dict(username="ops", password="pw"), **options)
    for node in c:
        os.mkdir(os.path.join(node.dir, "srv"))
        with open(node.conf, "a") as stream:
            if node.nick not in without:
                stream.write("[release:shop]\npath=%s/srv\nprepare=./bin/prepare\nprepare_once=./bin/once\n" % node.dir)
            stream.write(
                program(
                    "web",
                    "%(here)s/srv/current/bin/run",
                    directory="%(here)s/srv/current",
                    autostart="true",
                    startsecs=1,
                )
                + group("shop", "web")
                + "[user:bob]\npassword=pw\nrole=operate\n"
                + own
            )
        node.start()
    return c.wait_operation()


def setUpModule():
    global C
    cluster_harness.proxy = proxy_of(LOGIN)
    C = release_cluster()


def tearDownModule():
    for cluster in list(Cluster.opened):
        cluster.close()


ONE, TWO = ({"n1": v, "n2": v, "n3": v} for v in ("one", "two"))


class ReleaseCase(ClusterCase):
    def ctl(self, node, *args, code=0):
        got, text = C[node].ctl(*args, timeout=200)
        self.assertNotIn("Unknown syntax", text, "there is no such command")
        self.assertIn(got, code if isinstance(code, tuple) else (code,), text)
        return text

    def pack(self, version, bad="", unready=""):
        """An archive called VERSION.tgz."""
        path = os.path.join(tempfile.mkdtemp(prefix="build-", dir=C.dir), version + ".tgz")
        with tarfile.open(path, "w:gz") as t:
            for name, text in {
                "bin/run": RUN,
                "bin/prepare": NOTE % "prepare",
                "bin/once": NOTE.replace("unready", "never") % "once",
                "version": version,
                "bad": bad,
                "unready": unready,
                "never": "",
            }.items():
                info, data = tarfile.TarInfo(name), text.replace("@LOG@", C.dir).encode()
                info.size, info.mode = len(data), 0o755 if name.startswith("bin/") else 0o644
                t.addfile(info, io.BytesIO(data))
        return path

    def deploy(self, node, version, *flags, soak=0, code=0, **how):
        return self.ctl(node, "deploy", "shop", self.pack(version, **how), "--soak", str(soak), *flags, code=code)

    def begin(self, node, version, soak, *flags):
        """The same, not waited for: back when the first node has changed."""
        command = [
            cluster_harness._which(SUPERVISORCTL),
            "-c",
            C[node].conf,
            "deploy",
            "shop",
            self.pack(version),
            "--soak",
            str(soak),
            *flags,
        ]
        proc = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=node_env(),
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        )  # a shell may have it ignored
        self.addCleanup(lambda: proc.poll() is None and (proc.kill(), proc.communicate()))

        def changed():
            if proc.poll() is not None:
                self.fail("the command ended: %r" % proc.stdout.read())
            return self.starts(version)

        wait_until(changed, PATIENCE, "the first change")
        return proc

    def end(self, proc):
        """Its status and what it said."""
        text = proc.communicate(timeout=200 * SLOW)[0].decode()
        return proc.returncode, text

    def releases(self, node="n1"):
        return json.loads(self.ctl(node, "releases", "shop", "-o", "json"))

    def used(self, node="n1"):
        """{nick: number}"""
        return {nick: row["number"] for row in self.releases(node)["releases"] for nick in row["nodes"]}

    def processes(self):
        """{nick: (version, pid)}"""
        found = {}
        for node in C.up():
            pid = node.supervisor.getProcessInfo("shop:web")["pid"]
            try:
                with open("/proc/%d/cwd/version" % pid) as stream:
                    found[node.nick] = stream.read(), pid
            except OSError:
                found[node.nick] = "", pid
        return found

    def versions(self):
        return {nick: version for nick, (version, _) in self.processes().items()}

    def folders(self):
        return {node.nick: sorted(os.listdir(os.path.join(node.dir, "srv", "releases"))) for node in C}

    def links(self):
        return {node.nick: os.path.basename(os.path.realpath(os.path.join(node.dir, "srv", "current"))) for node in C}

    def starts(self, version):
        """[(time, nick)] in order."""
        return [(a[0], a[3]) for a in C.activity("start") if a[4][1:] == [version]]

    def order(self, version):
        return [nick for _, nick in self.starts(version)]


class RollOut(ReleaseCase):
    def setUp(self):
        if self.versions() != ONE:
            self.deploy("n1", "one")
        self.assertEqual(ONE, self.versions())
        C.mark()

    def test_one_after_the_other(self):
        """All are prepared before the first changes; prepare_once runs on one node."""
        old, begin = self.used(), time.monotonic()
        self.deploy("n3", "two", soak=2)
        self.assertGreaterEqual(time.monotonic() - begin, 6)
        self.assertEqual((TWO, ["n1", "n2", "n3"]), (self.versions(), self.order("two")))
        done = [(verb, node) for _, verb, _, node, _ in C.activity("prepare", "once", "start")]
        self.assertEqual([("prepare", "n1"), ("prepare", "n2"), ("prepare", "n3")], sorted(done[:3]))
        self.assertEqual([("once", "n1"), ("start", "n1"), ("start", "n2"), ("start", "n3")], done[3:])
        (number,) = set(self.used().values())
        self.assertGreater(number, old["n1"])
        self.assertEqual({n: str(number) for n in TWO}, self.links())
        for node in ("n2", "n3"):  # each tells the same
            eventually(lambda: self.assertEqual(self.releases()["releases"], self.releases(node)["releases"]))

    def test_first_and_parallel(self):
        self.assertIn("n7", self.deploy("n1", "two", "--first", "n7", code=(1, 2)))
        self.assertEqual(ONE, self.versions())
        self.deploy("n1", "two", "--first", "n2", "--parallel", "2", soak=8)
        (a, first), (b, _), (c, _) = self.starts("two")
        self.assertEqual(("n2", ["n2"]), (first, [a[3] for a in C.activity("once")]))
        self.assertGreater(b - a, 7)
        self.assertLess(c - b, 8)  # it did not wait for the other

    def test_a_program_that_fails(self):
        """On the last node: the others go back, newest first."""
        before, folders = self.used(), self.folders()
        text = self.deploy("n2", "two", bad="n3", code=1)
        for word in ("n3", "web", "status 3", "cannot reach db1"):
            self.assertIn(word, text)
        wait_until(lambda: self.versions() == ONE, PATIENCE, "the release before")
        self.assertEqual(["n1", "n2"], self.order("two"))
        self.assertEqual(["n2", "n1"], [n for n in self.order("one") if n != "n3"])
        wait_until(lambda: self.folders() == folders, PATIENCE, "the end of the new folders")
        self.assertEqual(before, self.used())

    def test_one_that_is_not_ready(self):
        before, folders, links = self.processes(), self.folders(), self.links()
        text = self.deploy("n1", "two", unready="n2", code=1)
        for word in ("n2", "prepare", "no module named shop"):
            self.assertIn(word, text)
        self.assertEqual((before, links, []), (self.processes(), self.links(), C.activity("once")))
        wait_until(lambda: self.folders() == folders, PATIENCE, "the end of the new folders")

    def test_back(self):
        """From another node than the one that deployed. Nothing is prepared again."""
        number = self.used()["n1"]
        self.deploy("n1", "two")
        C.mark()
        self.ctl("n3", "deploy", "shop", "--back")
        self.assertEqual((ONE, {n: number for n in ONE}), (self.versions(), self.used()))
        self.assertEqual([], C.activity("prepare", "once"))

    def test_back_in_the_middle(self):
        """A second roll-out is refused and told of the first, but --back ends it."""
        proc = self.begin("n1", "two", 60)
        text = self.ctl("n2", "-u", "bob", "-p", "pw", "deploy", "shop", self.pack("three"), code=1)
        self.assertRegex(text, r"\bops\b")
        self.ctl("n3", "deploy", "shop", "--back")
        code, _ = self.end(proc)
        self.assertEqual((1, ONE, ["n1"], []), (code, self.versions(), self.order("two"), self.order("three")))

    def test_the_client_is_gone(self):
        proc = self.begin("n2", "two", 4)
        proc.send_signal(signal.SIGINT)
        self.end(proc)
        self.assertNotEqual(TWO, self.versions())
        self.ctl("n3", "deploy", "shop", "--follow")  # until it has ended
        self.assertEqual((TWO, "done"), (self.versions(), self.releases()["rollouts"][0]["state"]))


class Zaway(ReleaseCase):
    """Last, for it takes nodes away."""

    def test_1_a_node_that_was_away(self):
        self.deploy("n1", "one")
        C["n3"].kill()
        C.wait_operation()
        self.assertRegex(self.deploy("n1", "two", code=1), r"\bn3\b")
        self.assertEqual({"n1": "one", "n2": "one"}, self.versions())
        self.deploy("n1", "two", "--without-missing")
        self.assertEqual({"n1": "two", "n2": "two"}, self.versions())
        C.mark()
        C["n3"].start()
        C.wait_operation()
        wait_until(lambda: self.versions() == TWO, PATIENCE, "the new release on n3")
        self.assertEqual([], self.starts("one"))  # it never started the old one
        self.assertEqual([("prepare", "n3")], [(a[1], a[3]) for a in C.activity("prepare", "once")])
        wait_until(lambda: len(set(self.used().values())) == 1 and len(self.used()) == 3, PATIENCE, "n3 to be told of")

    def test_2_a_node_without_the_release(self):
        global C
        C.close()
        C = release_cluster(nodes=("n1", "n2"), without=["n2"])
        self.deploy("n2", "one")  # it may be asked all the same
        self.assertEqual(({"n1": "one", "n2": ""}, ["n1"]), (self.versions(), list(self.used("n2"))))
        self.assertEqual([], os.listdir(os.path.join(C["n2"].dir, "srv")))
