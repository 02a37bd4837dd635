"""Loss and return of nodes, among them the master. The cases follow each other."""

# weight: 9
from cluster_harness import STATE_MODES, Cluster, ClusterCase, app, group, prg, program, rules, wait_until

C = None


def setUpModule():
    global C
    C = Cluster(
        programs=program("p") + group("g", "p"),
        rules=rules(app("g", [prg("p", start_sequence=1, identifiers="n2")], start_sequence=1)),
    )


def tearDownModule():
    if C:
        C.close()


def gone(node, *states):
    """Every other node sees this one in one of the states."""
    for other in C.up():
        if other is not node:
            wait_until(lambda: other.sees(node) in states, 90, "%s sees %s %s" % (other, node, states))


class Loss(ClusterCase):
    def test_1_killed_slave(self):
        C["n3"].kill()
        gone(C["n3"], "STOPPED")
        C.wait_operation()
        self.assertEqual("n1", C.master().nick)

    def test_2_degraded_mode(self):
        for node in C.up():
            wait_until(lambda: node.supvisors.get_supvisors_state()["degraded_mode"], 60, "degraded")

    def test_3_instance_info_of_the_lost_node(self):
        info = C["n1"].supvisors.get_instance_info("n3")[0]
        self.assertEqual((0, "STOPPED", 0), (info["statecode"], info["statename"], info["loading"]))

    def test_4_state_modes_of_the_lost_node(self):
        modes = C["n1"].supvisors.get_instance_state_modes("n3")[0]
        self.assertShape(STATE_MODES, modes)
        self.assertEqual(
            ("OFF", "", {}), (modes["fsm_statename"], modes["master_identifier"], modes["instance_states"])
        )

    def test_5_slave_returns(self):
        C["n3"].start()
        C.wait_operation()
        self.assertEqual("n1", C.master().nick)
        for node in C:
            wait_until(lambda: not node.supvisors.get_supvisors_state()["degraded_mode"], 60, "not degraded")

    def test_6_killed_master(self):
        C["n1"].kill()
        gone(C["n1"], "STOPPED")
        C.wait_operation()
        self.assertEqual("n2", C.master().nick)
        self.assertEqual(
            {"identifier": C["n2"].ident, "nick_identifier": "n2"}, C["n3"].supvisors.get_master_identifier()
        )

    def test_7_the_former_master_comes_back_as_a_slave(self):
        C["n1"].start()
        C.wait_operation()
        self.assertEqual("n2", C.master().nick)

    def test_8_process_of_the_others_untouched(self):
        for node in C:
            self.assertEqual("RUNNING", node.process("g:p")["statename"])
            self.assertEqual(["n2"], node.where("g:p"))

    def test_9_frozen_slave(self):
        C["n3"].pause()
        gone(C["n3"], "STOPPED")
        C.wait_operation()
        self.assertEqual("n2", C.master().nick)

    def test_9a_thawed_slave(self):
        C["n3"].resume()
        C.wait_operation()
        self.assertEqual("n2", C.master().nick)

    def test_9b_frozen_master(self):
        C["n2"].pause()
        gone(C["n2"], "STOPPED")
        C.wait_operation()
        self.assertEqual("n1", C.master().nick)
        # the process of the lost node is not seen running any more
        self.assertEqual([], C["n1"].where("g:p"))

    def test_9c_thawed_master(self):
        C["n2"].resume()
        C.wait_operation(timeout=180)
        self.assertEqual(1, len({n.master() for n in C}))
        C["n1"].wait_process("g:p", "RUNNING")
        self.assertEqual(["n2"], C["n1"].where("g:p"))
