"""One configuration for three nodes: plan, roll-out, going back, who was away. See docs/programs/replicas.md.
Each program of a set leaves its name and its version in the activity log."""

# weight: 9
import json
import os
import re
import signal
import subprocess
import tempfile
import time
import xmlrpc.client

import cluster_harness
from children import wait_started
from cluster_harness import (
    HOST,
    SLOW,
    SUPERVISORCTL,
    Cluster,
    ClusterCase,
    app,
    group,
    node_env,
    prg,
    program,
    rules,
    wait_until,
)
from harness import PATIENCE
from waiting import eventually

LOGIN = "ops:pw"
CHANGES = 3  # status of `apply --plan` when something would change
C = None


def proxy_of(login):
    def proxy(port, timeout=60, host=None):
        return xmlrpc.client.ServerProxy("http://%s@%s:%d/RPC2" % (login, host or HOST, port))

    return proxy


def fleet_cluster(own=None, without=(), **options):
    """A cluster whose nodes take sets. own: {nick: more text of its configuration}"""
    c = Cluster(start=False, http=dict(username="ops", password="pw"), **options)
    for node in c:
        with open(node.conf) as stream:
            text = stream.read()
        if node.nick not in without:
            text = text.replace("[supervisord]\n", "[supervisord]\nfleet=true\n")
        node.write("supervisord.conf", text + (own or {}).get(node.nick, ""))
        node.write(
            "picky.sh",
            "#!/bin/sh\n# picky.sh NAME VERSION NODE: does not start on NODE\n"
            'test "$3" = "$CONFORMANCE_NODE" && { echo "cannot reach db1"; exit 3; }\nexec "${0%/*}/prog.sh" "$@"\n',
        )
        os.chmod(os.path.join(node.dir, "picky.sh"), 0o755)
        node.start()
    return c.wait_operation()


def setUpModule():
    global C
    cluster_harness.proxy = proxy_of(LOGIN)
    bob = "[user:bob]\npassword=pw\nrole=admin\n"
    C = fleet_cluster(
        {"n1": bob, "n2": bob, "n3": bob + program("lone")},
        node_options={"n2": {"stereotypes": "back"}, "n3": {"stereotypes": "back"}},
    )


def tearDownModule():
    for cluster in list(Cluster.opened):
        cluster.close()


def prog(name, version="one", script="prog.sh", node="", **options):
    """A program that starts by itself."""
    values = dict(autostart="true", autorestart="false", startsecs=0, startretries=0)
    values.update(options)
    return program(name, "%s/%s %s %s %s" % (C["n1"].dir, script, name, version, node), **values)


def picky(version, node):
    """web, which ends with status 3 on this node."""
    return prog("web", version, "picky.sh", node, startsecs=1)


class FleetCase(ClusterCase):
    def ctl(self, node, *args, code=0):
        got, text = C[node].ctl(*args, timeout=200)
        self.assertNotIn("Unknown syntax", text, "there is no such command")
        self.assertIn(got, code if isinstance(code, tuple) else (code,), text)
        return text

    def folder(self, files):
        """A new folder with one.conf, or with {name: text}."""
        path = tempfile.mkdtemp(prefix="deploy-", dir=C.dir)
        for name, text in ({"one.conf": files} if isinstance(files, str) else files).items():
            with open(os.path.join(path, name), "w") as stream:
                stream.write(text)
        return path

    def apply(self, node, files, *flags, soak=1, code=0):
        return self.ctl(node, "apply", "--yes", "--soak", str(soak), *flags, self.folder(files), code=code)

    def begin(self, node, files, soak):
        """The same, not waited for: back when it runs."""
        command = [
            cluster_harness._which(SUPERVISORCTL),
            "-c",
            C[node].conf,
            "apply",
            "--yes",
            "--soak",
            str(soak),
            self.folder(files),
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

        def running():
            if proc.poll() is not None:
                self.fail("the command ended: %r" % proc.stdout.read())
            return self.fleet(node)["rollout"]["state"] == "running"

        wait_until(running, PATIENCE, "a roll-out")
        return proc

    def end(self, proc):
        """Its status and what it said."""
        text = proc.communicate(timeout=200 * SLOW)[0].decode()
        return proc.returncode, text

    def plan(self, node, files, code=CHANGES):
        """{node: {name: (sign, what)}} and the whole text."""
        text = self.ctl(node, "apply", "--plan", self.folder(files), code=code)
        found, nodes = {}, []
        for line in text.splitlines():
            change = re.match(r"\s+([-+~])\s+(\S+)\s+(.*)$", line)
            head = re.match(r"(n\d(?:, n\d)*)(: no change|:?)$", line)
            if head:
                nodes = head.group(1).split(", ")
                found.update((n, {}) for n in nodes)
            elif change:
                for n in nodes:
                    found[n][change.group(2)] = (change.group(1), change.group(3).strip())
        return found, text

    def fleet(self, node="n1"):
        return json.loads(self.ctl(node, "fleet", "-o", "json", code=(0, 1)))

    def sets(self, member="set", node="n1"):
        """{nick: number}, or another member."""
        return {row["node"]: row[member] for row in self.fleet(node)["nodes"]}

    def processes(self):
        """{nick: {name: version and pid}} of what runs, without what the nodes have themselves."""
        found = {}
        for node in C.up():
            found[node.nick] = {}
            for info in node.supervisor.getAllProcessInfo():
                if info["pid"] and info["name"] != "lone":
                    wait_started(info["pid"])
                    try:
                        with open("/proc/%d/cmdline" % info["pid"]) as stream:
                            words = stream.read().split("\0")
                    except (FileNotFoundError, ProcessLookupError):
                        continue  # A roll-out has stopped the process since it was listed.
                    found[node.nick][info["name"]] = (words[3] if len(words) > 3 else "", info["pid"])
        return found

    def versions(self, name="web"):
        return {nick: names.get(name, ("",))[0] for nick, names in self.processes().items()}

    def starts(self, version, name="web"):
        """[(time, nick)] in order."""
        return [(a[0], a[3]) for a in C.activity("start") if a[2] == name and a[4][1] == version]


ONE, TWO = ({"n1": v, "n2": v, "n3": v} for v in ("one", "two"))


class Plan(FleetCase):
    def test_node_by_node(self):
        self.apply("n1", prog("web") + prog("old", nodes="n2"))
        before, sets = self.processes(), self.sets()
        found, text = self.plan("n3", prog("web") + prog("new", nodes="n1, n3"))
        self.assertRegex(text, r"(?m)^n1, n3:?$")  # the same changes stand together
        self.assertEqual(
            {"n1": {"new": "+"}, "n2": {"old": "-"}, "n3": {"new": "+"}},
            {n: {name: c[0] for name, c in names.items()} for n, names in found.items()},
        )
        _, text = self.plan("n2", prog("web") + prog("old", "two", nodes="n2"))
        self.assertRegex(text, r"(?m)^n1, n3: no change$")
        self.assertEqual((before, sets), (self.processes(), self.sets()))

    def test_error_on_one_node(self):
        """lone is in the own file of n3."""
        self.apply("n1", prog("web"))
        before, sets = self.processes(), self.sets()
        for flags in (("--plan",), ("--yes",)):
            text = self.ctl(
                "n1", "apply", *flags, self.folder({"more.conf": prog("web", "two") + prog("lone")}), code=1
            )
            self.assertRegex(text, r"\bn3\b")
            self.assertRegex(text, r"more\.conf:\d")
            self.assertRegex(text, r"supervisord\.conf:\d")
        self.assertEqual((before, sets), (self.processes(), self.sets()))

    def test_rules(self):
        """They change on all nodes, before the first program does."""

        def files(sequence, version):
            return {
                "shop.conf": prog("db", autostart="false") + group("shop", "db") + prog("web", version),
                "shop.xml": rules(app("shop", [prg("db", start_sequence=sequence)])),
            }

        def seen():
            return [node.supvisors.get_process_rules("shop:db")[0]["start_sequence"] for node in C]

        self.apply("n1", files(1, "one"))
        wait_until(lambda: seen() == [1, 1, 1], PATIENCE, "the rules")
        _, text = self.plan("n2", files(2, "one"))
        self.assertRegex(text, r"(?m)^rules: .*shop.*start_sequence.*\b1\b.*\b2\b")
        C.mark()
        proc = self.begin("n2", files(2, "two"), 2)
        while proc.poll() is None:
            if self.starts("two"):
                self.assertEqual([2, 2, 2], seen())
            time.sleep(0.2)
        self.assertEqual(0, proc.returncode)
        wait_until(lambda: seen() == [2, 2, 2], PATIENCE, "the new rules")


class Where(FleetCase):
    def test_new_application(self):
        """The Master starts what the rules want started, on one node."""
        self.apply(
            "n1",
            {
                "app.conf": prog("db", autostart="false")
                + prog("spare", autostart="false")
                + group("fresh", "db")
                + group("later", "spare"),
                "app.xml": rules(
                    app("fresh", [prg("db", start_sequence=1, identifiers="n2")], start_sequence=1),
                    app("later", [prg("spare", start_sequence=1)], start_sequence=0),
                ),
            },
        )
        C["n1"].wait_where("fresh:db", ["n2"])
        self.assertEqual([], C["n1"].where("later:spare"))

    def test_nodes(self):
        text = (
            prog("all")
            + prog("nick", nodes="n1")
            + prog("pattern", nodes="n[12]*")
            + prog("kind", nodes="n1, back")
            + group("pair", "all", "nick")
        )  # where there is no nick, the group has only all
        self.apply("n2", text)
        self.assertEqual(
            {"n1": ["all", "kind", "nick", "pattern"], "n2": ["all", "kind", "pattern"], "n3": ["all", "kind"]},
            {n: sorted(names) for n, names in self.processes().items()},
        )
        self.assertEqual("pair", C["n3"].supervisor.getProcessInfo("pair:all")["group"])

    def test_nodes_that_nobody_is(self):
        _, text = self.plan("n1", prog("other") + prog("typo", nodes="m1"))
        self.assertRegex(text, r"\bm1\b")


class RollOut(FleetCase):
    def setUp(self):
        self.apply("n1", prog("web") + prog("same"))
        self.assertEqual(ONE, self.versions())
        C.mark()

    def order(self, version="two"):
        return [nick for _, nick in self.starts(version)]

    def test_one_after_the_other(self):
        before, begin, old = self.processes(), time.monotonic(), self.sets()
        self.apply("n3", prog("web", "two") + prog("same"), soak=3)
        self.assertGreaterEqual(time.monotonic() - begin, 9)
        self.assertEqual(["n1", "n2", "n3"], self.order())
        after = self.processes()
        self.assertEqual({n: before[n]["same"] for n in before}, {n: after[n]["same"] for n in after})
        (number,) = set(self.sets().values())
        self.assertGreater(number, old["n1"])
        for node in ("n2", "n3"):  # each tells the same of all
            eventually(lambda: self.assertEqual(self.fleet()["nodes"], self.fleet(node)["nodes"]))
        self.assertEqual({"ops"}, set(self.sets("user").values()))
        self.assertEqual(1, len(set(self.sets("sum").values())))

    def test_the_first_is_chosen(self):
        self.assertIn("n7", self.apply("n1", prog("web", "two"), "--first", "n7", code=(1, 2)))
        self.assertEqual(ONE, self.versions())
        self.apply("n1", prog("web", "two"), "--first", "n2")
        self.assertEqual(["n2", "n1", "n3"], self.order())

    def test_parallel(self):
        self.apply("n1", prog("web", "two"), "--parallel", "2", soak=8)
        (a, first), (b, _), (c, _) = self.starts("two")
        self.assertEqual("n1", first)
        self.assertGreater(b - a, 7)
        self.assertLess(c - b, 8)  # it did not wait for the other

    def test_a_program_that_fails(self):
        before, good = self.processes(), self.sets("sum")
        text = self.apply("n3", picky("two", "n2") + prog("same"), code=1)
        for word in ("n2", "web", "status 3", "cannot reach db1"):
            self.assertIn(word, text)
        wait_until(lambda: self.versions() == ONE, PATIENCE, "the set before")
        after = self.processes()
        self.assertEqual(before["n3"], after["n3"])  # never touched
        self.assertEqual({n: before[n]["same"] for n in before}, {n: after[n]["same"] for n in after})
        rollout = self.fleet()["rollout"]
        self.assertEqual(("back", good), (rollout["state"], self.sets("sum")))
        self.assertIn("n2", rollout["node"] + " " + rollout["text"])
        self.apply("n1", prog("web", "three") + prog("same"))
        self.assertGreater(self.sets()["n1"], rollout["set"])  # its number is not used again

    def test_newest_first(self):
        self.apply("n1", picky("two", "n3") + prog("same"), code=1)
        wait_until(lambda: self.versions() == ONE, PATIENCE, "the set before")
        self.assertEqual(["n1", "n2"], self.order())
        self.assertEqual(["n2", "n1"], [nick for nick in self.order("one") if nick != "n3"])

    def test_a_second_one(self):
        proc = self.begin("n1", prog("web", "two") + prog("same"), 4)
        text = self.ctl("n2", "-u", "bob", "-p", "pw", "apply", "--yes", self.folder(prog("web", "three")), code=1)
        self.assertRegex(text, r"\bops\b")
        self.assertEqual(0, self.end(proc)[0])
        self.assertEqual(TWO, self.versions())
        self.assertEqual([], self.starts("three"))

    def test_who_asked_is_gone(self):
        proc = self.begin("n2", prog("web", "two") + prog("same"), 4)
        proc.send_signal(signal.SIGINT)
        self.end(proc)
        self.assertNotEqual(TWO, self.versions())
        self.ctl("n3", "apply", "--follow")  # until it has ended
        self.assertEqual((TWO, "done"), (self.versions(), self.fleet()["rollout"]["state"]))

    def test_back(self):
        self.apply("n1", prog("web", "two"))
        number = self.sets()["n1"]
        self.ctl("n2", "apply", "--back", "--yes", "--soak", "1")
        self.assertEqual((ONE, number + 1), (self.versions(), self.sets()["n3"]))

    def test_back_in_the_middle(self):
        good = self.sets("sum")
        proc = self.begin("n1", prog("web", "two") + prog("same"), 15)
        wait_until(lambda: self.order() == ["n1"], PATIENCE, "the change of n1")
        self.ctl("n3", "apply", "--back", "--yes", "--soak", "1")
        code, _ = self.end(proc)
        self.assertEqual((1, ONE, good), (code, self.versions(), self.sets("sum")))
        self.assertEqual(["n1"], self.order())


class Zaway(FleetCase):
    """Last, for it takes nodes away."""

    def test_1_who_was_away(self):
        self.apply("n1", prog("web") + prog("old"))
        C["n3"].kill()
        C.wait_operation()
        for flag in ("--plan", "--yes"):
            self.assertRegex(self.ctl("n1", "apply", flag, self.folder(prog("web", "two")), code=1), r"\bn3\b")
        self.assertEqual({"n1": "one", "n2": "one"}, self.versions())
        self.apply("n1", prog("web", "two"), "--without-missing")
        self.assertEqual({"n1": "two", "n2": "two"}, self.versions())
        self.assertTrue(self.sets("differs")["n3"])
        C.mark()
        C["n3"].start()
        C.wait_operation()
        wait_until(lambda: self.versions() == TWO, PATIENCE, "the new set on n3")
        self.assertEqual([("web", "two")], [(a[2], a[4][1]) for a in C.activity("start") if a[3] == "n3"])
        wait_until(lambda: self.sets()["n3"] == self.sets()["n1"], PATIENCE, "n3 to be told of")
        eventually(lambda: self.assertEqual("", self.sets("differs")["n3"]))

    def test_2_who_takes_no_sets(self):
        global C
        C.close()
        C = fleet_cluster(nodes=("n1", "n2"), without=["n2"])
        self.apply("n2", prog("web"))  # it may be asked all the same
        self.assertEqual({"n1": "one", "n2": ""}, self.versions())
        self.assertEqual(["", True], [self.sets("differs")["n1"], bool(self.sets("differs")["n2"])])
        self.assertRegex(self.ctl("n1", "fleet", code=(0, 1)), r"(?m)^n2\b.*differs: \S")
