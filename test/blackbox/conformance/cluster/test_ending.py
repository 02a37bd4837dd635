"""supvisors.restart and supvisors.shutdown."""

# weight: 5
from cluster_harness import Cluster, ClusterCase, app, group, prg, program, rules, wait_until

K = {}


def text():
    return rules(
        app(
            "first",
            [prg("f1", start_sequence=1, identifiers="n1"), prg("f2", start_sequence=2, identifiers="n2")],
            start_sequence=1,
            stop_sequence=1,
        ),
        app("second", [prg("s1", start_sequence=1, identifiers="n3")], start_sequence=2, stop_sequence=2),
    )


def programs():
    return (
        program("f1", startsecs=1)
        + program("f2", startsecs=1)
        + program("s1", startsecs=1)
        + program("un")
        + group("first", "f1", "f2")
        + group("second", "s1")
    )


def setUpModule():
    K["down"] = Cluster(programs=programs(), rules=text(), wait=False)
    K["again"] = Cluster(programs=programs(), rules=text(), wait=False)


def tearDownModule():
    for cluster in K.values():
        cluster.close()


class Shutdown(ClusterCase):
    def test_from_a_slave(self):
        c = K["down"].wait_operation()
        c["n1"].wait_process("second:s1", "RUNNING")
        c["n2"].supervisor.startProcess("un")
        c["n1"].wait_where("un", ["n2"])
        wait_until(lambda: {"un", "s1", "f2"} <= {a[2] for a in c.activity("start")}, 20)
        self.assertIs(True, c["n3"].supvisors.shutdown())
        for node in c:
            wait_until(lambda: not node.alive(), 120, "%s ends" % node)
            self.assertEqual(0, node.popen.returncode)
        # second (rank 2) before first (rank 1); in first, f2 before f1
        stops = [a[2] for a in c.activity("stop") if a[2] != "un"]
        self.assertEqual(["s1", "f2", "f1"], stops)
        self.assertIn("un", [a[2] for a in c.activity("stop")])


class Restart(ClusterCase):
    def test_all_the_nodes_come_back(self):
        c = K["again"].wait_operation()
        c["n1"].wait_process("second:s1", "RUNNING")
        starts = {n.nick: n.supervisor.getPID() for n in c}
        c.mark()
        self.assertIs(True, c["n1"].supvisors.restart())
        wait_until(lambda: [a[2] for a in c.activity("stop")] == ["s1", "f2", "f1"], 90, "stop sequence")
        wait_until(lambda: [a[2] for a in c.activity("start")] == ["f1", "f2", "s1"], 180, "start sequence")
        c.wait_operation()
        c["n1"].wait_process("second:s1", "RUNNING")
        self.assertEqual({"n1", "n2", "n3"}, set(starts))
        self.assertTrue(all(n.alive() for n in c))
