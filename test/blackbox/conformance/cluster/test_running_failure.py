"""running_failure_strategy upon the crash of a process, then upon the loss of a node."""

# weight: 7
import os
import signal
import time

from cluster_harness import Cluster, ClusterCase, app, group, prg, program, rules, wait_until

K = {}
NAMES = ("cont", "rproc", "stopa", "resta")


def setUpModule():
    programs, elements = "", []
    for name, strategy in zip(NAMES, ("CONTINUE", "RESTART_PROCESS", "STOP_APPLICATION", "RESTART_APPLICATION")):
        # the first process is where it may be lost; the second one lives on n1
        programs += program(name + "1") + program(name + "2") + group(name, name + "1", name + "2")
        elements.append(
            app(
                name,
                [
                    prg(
                        name + "1",
                        start_sequence=1,
                        identifiers="n3,n2",
                        required="true",
                        running_failure_strategy=strategy,
                    ),
                    prg(name + "2", start_sequence=2, identifiers="n1"),
                ],
            )
        )
    K["main"] = Cluster(programs=programs, rules=rules(*elements), wait=False)
    K["down"] = Cluster(
        nodes=("n1", "n2"),
        programs=program("p") + program("q") + group("g", "p"),
        wait=False,
        rules=rules(
            app(
                "g",
                [prg("p", start_sequence=1, identifiers="n2", running_failure_strategy="SHUTDOWN")],
                start_sequence=1,
            )
        ),
    )


def tearDownModule():
    for cluster in K.values():
        cluster.close()


def ready(c, name):
    """The application runs, on n3 and n1."""
    c.wait_operation()
    if c["n1"].application(name)["statename"] == "STOPPED":
        c["n1"].supvisors.start_application("CONFIG", name, False)
    c["n1"].wait_process("%s:%s1" % (name, name), "RUNNING")
    c["n1"].wait_process("%s:%s2" % (name, name), "RUNNING")
    return ["%s:%s%d" % (name, name, i) for i in (1, 2)]


def crash(node, namespec):
    os.kill(node.supervisor.getProcessInfo(namespec)["pid"], signal.SIGKILL)


def pid(node, namespec):
    return node.supervisor.getProcessInfo(namespec)["pid"]


class Crash(ClusterCase):
    def setUp(self):
        self.c = K["main"].wait_operation()
        self.n1 = self.c["n1"]

    def check_left(self, name):
        """The crash is reported and nothing else happens."""
        one, two = ready(self.c, name)
        before = pid(self.n1, two)
        crash(self.c["n3"], one)
        info = self.n1.wait_process(one, "EXITED")
        self.assertIs(False, info["expected_exit"])
        time.sleep(8)
        self.assertEqual("EXITED", self.n1.process(one)["statename"])
        self.assertEqual(before, pid(self.n1, two))
        status = self.n1.application(name)
        self.assertEqual(("RUNNING", True), (status["statename"], status["major_failure"]))

    def test_1_continue(self):
        self.check_left("cont")

    def test_1_process_failure_of_the_instance(self):
        wait_until(lambda: self.n1.supvisors.get_instance_info("n3")[0]["process_failure"], 20)
        self.assertIs(False, self.n1.supvisors.get_instance_info("n2")[0]["process_failure"])

    def test_2_restart_process_is_for_lost_nodes_only(self):
        self.check_left("rproc")

    def test_3_stop_application(self):
        one, two = ready(self.c, "stopa")
        crash(self.c["n3"], one)
        self.n1.wait_process(two, "STOPPED", timeout=60)
        wait_until(lambda: self.n1.application("stopa")["statename"] == "STOPPED", 20)
        self.assertEqual("EXITED", self.n1.process(one)["statename"])

    def test_4_restart_application(self):
        one, two = ready(self.c, "resta")
        before = pid(self.n1, two)
        crash(self.c["n3"], one)
        wait_until(lambda: pid(self.n1, two) not in (0, before), 60, "second process restarted")
        self.n1.wait_process(one, "RUNNING", timeout=60)
        self.assertEqual(["n3"], self.n1.where(one))


class Loss(ClusterCase):
    """n3 holds the first process of the four applications when it goes."""

    def test_1_lose(self):
        c = K["main"].wait_operation()
        type(self).pids = {}
        for name in NAMES:
            one, two = "%s:%s1" % (name, name), "%s:%s2" % (name, name)
            if not c["n1"].where(one):
                if c["n1"].where(two):
                    c["n1"].supvisors.start_process("CONFIG", one)
                else:
                    c["n1"].supvisors.start_application("CONFIG", name)
            c["n1"].wait_where(one, ["n3"])
            c["n1"].wait_process(two, "RUNNING")
            self.pids[name] = pid(c["n1"], two)
        c["n3"].kill()
        wait_until(lambda: c["n1"].sees(c["n3"]) == "STOPPED", 90, "n3 seen stopped")

    def test_2_restart_process(self):
        c = K["main"]
        c["n1"].wait_where("rproc:rproc1", ["n2"], timeout=90)
        self.assertEqual(self.pids["rproc"], pid(c["n1"], "rproc:rproc2"))

    def test_3_restart_application(self):
        c = K["main"]
        c["n1"].wait_where("resta:resta1", ["n2"], timeout=90)
        wait_until(lambda: pid(c["n1"], "resta:resta2") not in (0, self.pids["resta"]), 60)

    def test_4_stop_application(self):
        c = K["main"]
        c["n1"].wait_process("stopa:stopa2", "STOPPED", timeout=90)
        self.assertEqual([], c["n1"].where("stopa:stopa1"))

    def test_5_continue(self):
        c = K["main"]
        self.assertEqual([], c["n1"].where("cont:cont1"))
        self.assertEqual("FATAL", c["n1"].process("cont:cont1")["statename"])
        self.assertEqual(self.pids["cont"], pid(c["n1"], "cont:cont2"))
        status = c["n1"].application("cont")
        self.assertEqual(("RUNNING", True), (status["statename"], status["major_failure"]))

    def test_6_every_node_agrees(self):
        c = K["main"].wait_operation()
        for name in ("rproc:rproc1", "resta:resta1"):
            self.assertEqual(c["n1"].where(name), c["n2"].where(name))


class Shutdown(ClusterCase):
    def test_crash_shuts_everything_down(self):
        c = K["down"].wait_operation()
        c["n1"].wait_process("g:p", "RUNNING")
        c["n1"].supervisor.startProcess("q")
        wait_until(lambda: "q" in [a[2] for a in c.activity("start")], 20)
        crash(c["n2"], "g:p")
        for node in c:
            wait_until(lambda: not node.alive(), 120, "%s ends" % node)
            self.assertEqual(0, node.popen.returncode)
        self.assertIn("q", [a[2] for a in c.activity("stop")])
