"""auto_fence and supvisors_failure_strategy."""

# weight: 8
import time

from cluster_harness import Cluster, ClusterCase, program, wait_until

K = {}


def setUpModule():
    common = dict(programs=program("p"), wait=False)
    K["fence"] = Cluster(options={"auto_fence": "true", "synchro_options": "STRICT"}, **common)
    K["resync"] = Cluster(options={"supvisors_failure_strategy": "RESYNC", "synchro_options": "STRICT"}, **common)
    K["shutdown"] = Cluster(options={"supvisors_failure_strategy": "SHUTDOWN", "synchro_options": "STRICT"}, **common)
    K["forced"] = Cluster(
        nodes=("n1", "n2"),
        options={"supvisors_failure_strategy": "RESYNC", "synchro_options": "STRICT,TIMEOUT"},
        **common,
    )


def tearDownModule():
    for cluster in K.values():
        cluster.close()


class Fencing(ClusterCase):
    def test_1_strategies(self):
        c = K["fence"].wait_operation()
        self.assertIs(True, c["n1"].supvisors.get_strategies()["auto-fencing"])

    # killed and not frozen: with auto_fence, the nodes of the reference do not answer any more as
    # long as the frozen node holds its sockets
    def test_2_killed_node_is_isolated(self):
        c = K["fence"]
        c["n3"].kill()
        for node in c.up():
            wait_until(lambda: node.sees(c["n3"]) == "ISOLATED", 90, "n3 isolated")
        c.wait_operation()
        info = c["n1"].supvisors.get_instance_info("n3")[0]
        self.assertEqual((5, "ISOLATED"), (info["statecode"], info["statename"]))

    def test_3_it_stays_isolated_when_it_runs_again(self):
        c = K["fence"]
        c["n3"].start()
        wait_until(lambda: c["n3"].sees(c["n3"]) == "RUNNING", 60, "n3 runs")
        time.sleep(12)
        self.assertEqual(["ISOLATED", "ISOLATED"], [c[n].sees(c["n3"]) for n in ("n1", "n2")])
        # documented: ISOLATED in turn; the reference, which hears nothing from the others, stays with STOPPED
        for nick in ("n1", "n2"):
            self.assertIn(c["n3"].sees(c[nick]), ("STOPPED", "ISOLATED"))
        c.wait_operation(nodes=[c["n1"], c["n2"]])
        # STRICT: alone, it cannot end its synchronization
        self.assertEqual("SYNCHRONIZATION", c["n3"].state())


class Resync(ClusterCase):
    def test_1_back_to_synchronization(self):
        c = K["resync"].wait_operation()
        self.assertEqual("RESYNC", c["n1"].supvisors.get_strategies()["supvisors_failure"])
        c["n3"].kill()
        c.wait_state("SYNCHRONIZATION")

    def test_2_operation_when_the_node_returns(self):
        c = K["resync"]
        c["n3"].start()
        c.wait_operation()

    def test_incompatible_with_timeout(self):
        c = K["forced"].wait_operation()
        self.assertEqual("CONTINUE", c["n1"].supvisors.get_strategies()["supvisors_failure"])
        c["n2"].kill()
        wait_until(lambda: c["n1"].sees(c["n2"]) == "STOPPED", 90, "n2 seen stopped")
        wait_until(lambda: c["n1"].supvisors.get_supvisors_state()["degraded_mode"], 60, "degraded")
        c["n1"].wait_state("OPERATION")


class Shutdown(ClusterCase):
    def test_the_others_shut_down(self):
        c = K["shutdown"].wait_operation()
        c["n3"].kill()
        for nick in ("n1", "n2"):
            wait_until(lambda: not c[nick].alive(), 120, "%s ends" % nick)
            self.assertEqual(0, c[nick].popen.returncode)
