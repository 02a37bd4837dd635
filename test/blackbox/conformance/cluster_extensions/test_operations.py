"""Operating three nodes from any of them: why, who, logs, crashes, status."""

# weight: 3
import json
import subprocess
import threading
import time
import xmlrpc.client

import cluster_harness
from cluster_harness import (
    ABNORMAL_TERMINATION,
    HOST,
    SUPERVISORCTL,
    Cluster,
    ClusterCase,
    app,
    group,
    node_env,
    once,
    prg,
    program,
    rules,
    wait_until,
)
from harness import PATIENCE
from waiting import eventually

LOGIN = "ops:pw"
C = None


def proxy_of(login):
    def proxy(port, timeout=60, host=None):
        return xmlrpc.client.ServerProxy("http://%s@%s:%d/RPC2" % (login, host or HOST, port))

    return proxy


def setUpModule():
    """echo runs everywhere; the rules put web on n2 and leave no room for heavy2."""
    global C
    cluster_harness.proxy = proxy_of(LOGIN)
    programs = (
        program("echo", "/bin/cat", autostart="true", stdout_logfile="%(here)s/echo.out")
        + program("web")
        + program("heavy1")
        + program("heavy2")
        + once("brittle", 0.2, 3, stdout_logfile="%(here)s/b.out")
        + group("shop", "web")
        + group("big", "heavy1", "heavy2")
    )
    text = rules(
        app("shop", [prg("web", identifiers="n2")]),
        app("big", [prg(pattern="heavy", identifiers="n3", expected_loading=60)]),
    )
    C = Cluster(programs=programs, rules=text, http=dict(username="ops", password="pw"))


def tearDownModule():
    if C:
        C.close()


class Case(ClusterCase):
    def setUp(self):
        """web and heavy are stopped, echo runs on each node."""
        for name in ("shop:web", "big:heavy1"):
            if C["n1"].process(name)["identifiers"]:
                C["n1"].supvisors.stop_process(name)
        for node in C:
            if node.supervisor.getProcessInfo("echo")["statename"] != "RUNNING":
                node.supervisor.startProcess("echo")

    def ok(self, node, *args, code=0):
        got, text = C[node].ctl(*args)
        if got != code:
            raise AssertionError("%s: %d %r" % (" ".join(args), got, text))
        return text

    def rows(self, node, *args, code=0):
        """The data of a command that prints one object a line."""
        return [json.loads(line) for line in self.ok(node, *args + ("-o", "json"), code=code).splitlines()]

    def say(self, node, text):
        C[node].supervisor.sendProcessStdin("echo", text + "\n")
        wait_until(lambda: C[node].supervisor.readProcessStdoutLog("echo", 0, 0).endswith(text + "\n"), PATIENCE)
        time.sleep(0.02)


class Cause(Case):
    def test_who_stopped_it_on_another_node(self):
        C["n1"].supvisors.start_process("CONFIG", "shop:web")
        C["n1"].wait_where("shop:web", ["n2"])
        for node in C:
            node.wait_process("shop:web", "RUNNING")
        C["n3"].supvisors.stop_process("shop:web")
        for node in ("n1", "n2", "n3"):
            C[node].wait_process("shop:web", "STOPPED")
            text = self.ok(node, "why", "shop:web")
            self.assertIn("STOPPED", text.splitlines()[0])
            self.assertIn("by ops from 127.0.0.1", text)
        causes = json.loads(self.ok("n1", "why", "shop:web", "-o", "json"))["causes"]
        self.assertIn(
            ("n3", "supvisors.stop_process", "ops"),
            [(r["node"], r["method"], r["user"]) for r in causes if r["kind"] == "command"],
        )
        self.assertIn(("n2", "STOPPED", "ops"), [(r["node"], r["state"], r["user"]) for r in causes])

    def test_why_it_could_not_be_started(self):
        sup = C["n1"].supvisors
        sup.start_process("CONFIG", "big:heavy1")
        C["n1"].wait_where("big:heavy1", ["n3"])
        self.assertFault(ABNORMAL_TERMINATION, sup.start_process, "CONFIG", "big:heavy2")
        for node in ("n1", "n2", "n3"):
            # It names the node, and what was too much.
            eventually(
                lambda: self.assertRegex(self.ok(node, "why", "big:heavy2"), r"(?is)n3.*(load|room|capacity|60|120)")
            )

    def test_the_master_tells_what_it_decided(self):
        C["n3"].supvisors.start_process("CONFIG", "shop:web")
        C["n1"].wait_where("shop:web", ["n2"])

        def decisions():
            return [r for r in self.rows("n2", "history", "--nodes", "all", "shop:web") if r["kind"] == "master"]

        found = wait_until(decisions, PATIENCE, "a decision on shop:web")
        self.assertEqual({C.master().nick}, {r["node"] for r in found})
        self.assertIn("n2", found[-1]["text"])


class Merged(Case):
    def test_history_of_all(self):
        rows = self.rows("n2", "history", "--nodes", "all", "--since", "1h")
        self.assertEqual({"n1", "n2", "n3"}, {r["node"] for r in rows})
        self.assertEqual(sorted(r["time"] for r in rows), [r["time"] for r in rows])
        self.assertEqual(
            {"n1", "n3"}, {r["node"] for r in self.rows("n2", "history", "--nodes", "n1,n3", "--since", "1h")}
        )
        self.assertEqual({"n2"}, {r["node"] for r in self.rows("n2", "history")})

    def test_logs_of_all(self):
        for node, text in (("n1", "one"), ("n3", "two"), ("n2", "three"), ("n1", "four")):
            self.say(node, text)
        self.assertEqual(
            "n1 echo | one\nn3 echo | two\nn2 echo | three\nn1 echo | four\n",
            self.ok("n2", "logs", "--nodes", "all", "-n", "4", "echo"),
        )
        self.assertEqual("n3 echo | two\n", self.ok("n2", "logs", "--nodes", "n3,n1", "--grep", "two", "echo"))

    def test_follow_all(self):
        command = [
            cluster_harness._which(SUPERVISORCTL),
            "-c",
            C["n1"].conf,
            "logs",
            "-f",
            "-n",
            "0",
            "--nodes",
            "all",
            "echo",
        ]
        with subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=node_env()
        ) as proc:
            lines = []
            reader = threading.Thread(target=lambda: [lines.append(line) for line in proc.stdout], daemon=True)
            reader.start()
            try:
                for node in ("n3", "n2"):

                    def heard():
                        self.assertIsNone(proc.poll(), "the command ended: %r" % lines)
                        self.say(node, "hello from " + node)
                        return ("%s echo | hello from %s\n" % (node, node)).encode() in lines

                    wait_until(heard, PATIENCE, "a line of " + node, 0.5)
            finally:
                proc.kill()
                reader.join(5)

    def test_crashes_of_all(self):
        C["n3"].supervisor.startProcess("brittle")
        found = wait_until(
            lambda: json.loads(self.ok("n1", "crashes", "--nodes", "all", "-o", "json")), PATIENCE, "a crash"
        )
        self.assertEqual([("n3", "brittle", 3)], [(r["node"], r["name"], r["status"]) for r in found])
        self.assertEqual(["n3"], [r["node"] for r in json.loads(self.ok("n1", "crashes", "-o", "json"))])
        self.assertEqual([], json.loads(self.ok("n1", "crashes", "--nodes", "n1", "-o", "json")))


class Status(Case):
    def test_status_of_all(self):
        lines = self.ok("n3", "status", "--nodes", "all", "echo").splitlines()
        self.assertEqual(
            [["n1", "echo", "RUNNING"], ["n2", "echo", "RUNNING"], ["n3", "echo", "RUNNING"]],
            [line.split()[:3] for line in lines],
        )
        for node, line in zip(C, lines):
            self.assertEqual(self.ok(node.nick, "status", "echo").split()[:4], line.split()[1:5])
        data = json.loads(self.ok("n3", "status", "--nodes", "n1,n2", "echo", "-o", "json"))
        self.assertEqual(
            [(n, C[n].supervisor.getProcessInfo("echo")["pid"]) for n in ("n1", "n2")],
            [(p["node"], p["pid"]) for p in data],
        )

    def test_commands_work_from_any_node(self):
        self.assertEqual("n2 echo: stopped\n", self.ok("n1", "stop", "--nodes", "n2", "echo"))
        self.assertEqual(
            ["RUNNING", "STOPPED", "RUNNING"], [n.supervisor.getProcessInfo("echo")["statename"] for n in C]
        )
        self.ok("n3", "start", "--nodes", "n2", "echo")
        self.assertEqual("RUNNING", C["n2"].supervisor.getProcessInfo("echo")["statename"])

    def test_without_the_flag_all_is_as_ever(self):
        self.assertRegex(self.ok("n1", "status", "echo"), r"^echo {29}RUNNING   pid \d+, uptime \d+:\d\d:\d\d\n$")


class Zloss(Case):
    """Last, for it takes a node away."""

    def test_a_node_that_is_lost(self):
        master = C.master()
        lost = [n for n in C if n is not master][-1]
        here = [n for n in C if n is not lost][0].nick
        self.ok(here, "status", "--nodes", here, "echo")
        lost.kill()
        wait_until(lambda: C[here].sees(lost) != "RUNNING", PATIENCE, "the loss")
        text = self.ok(here, "status", "--nodes", "all", "echo", code=4)
        self.assertEqual(2, len([line for line in text.splitlines() if "RUNNING" in line]))
        self.assertTrue([line for line in text.splitlines() if lost.nick in line], text)
        self.assertIn(lost.nick, self.ok(here, "why", lost.nick).splitlines()[0])
