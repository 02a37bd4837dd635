"""Synchronization of the nodes: the conditions that end it, the election, what is refused before."""

# weight: 6
import re
import time

from cluster_harness import (
    BAD_NAME,
    BAD_STATE,
    NOT_APPLICABLE,
    Cluster,
    ClusterCase,
    app,
    group,
    prg,
    program,
    rules,
    wait_until,
)

K = {}


def setUpModule():
    small = program("p") + group("g", "p")
    text = rules(app("g", [prg("p", start_sequence=1)], start_sequence=1))
    common = dict(programs=small, rules=text, wait=False)
    # all these clusters start together
    K["strict"] = Cluster(only=["n1", "n2"], options={"synchro_options": "STRICT"}, **common)
    K["timeout"] = Cluster(only=["n2", "n3"], options={"synchro_options": "TIMEOUT", "synchro_timeout": "15"}, **common)
    K["core"] = Cluster(only=["n2", "n3"], options={"synchro_options": "CORE", "core_identifiers": "n3,n2"}, **common)
    K["user"] = Cluster(options={"synchro_options": "USER"}, **common)
    K["prefer"] = Cluster(options={"synchro_options": "STRICT", "core_identifiers": "n2,n3"}, **common)
    K["names"] = Cluster(nodes=("zeta", "beta", "alpha"), **common)


def tearDownModule():
    for cluster in K.values():
        cluster.close()


def in_sync(node):
    """Waits until the node sees itself and all those that run."""
    cluster = node.cluster
    node.wait_state("SYNCHRONIZATION")
    for other in cluster.up():
        wait_until(lambda: node.sees(other) == "RUNNING", 90, "%s sees %s" % (node, other))


class Strict(ClusterCase):
    """Two of the three declared nodes: the synchronization lasts until the third one comes."""

    def test_1_waits(self):
        c = K["strict"]
        for node in c.up():
            in_sync(node)
        time.sleep(5)
        for node in c.up():
            state = node.supvisors.get_supvisors_state()
            self.assertEqual(
                (1, "SYNCHRONIZATION", ""), (state["fsm_statecode"], state["fsm_statename"], state["master_identifier"])
            )
            self.assertEqual("STOPPED", state["instance_states"][c["n3"].ident])

    def test_2_no_master(self):
        self.assertEqual({}, K["strict"]["n1"].supvisors.get_master_identifier())

    def test_2_what_is_refused(self):
        sup = K["strict"]["n1"].supvisors
        regex = (
            "^BAD_SUPVISORS_STATE: invalid Supvisors state=SYNCHRONIZATION - state expected in "
            + re.escape("['DISTRIBUTION', 'OPERATION', 'CONCILIATION', 'RESTARTING', 'SHUTTING_DOWN']")
            + "$"
        )
        for name, args in (
            ("get_all_applications_info", ()),
            ("get_application_info", ("g",)),
            ("get_application_rules", ("g",)),
            ("get_all_process_info", ()),
            ("get_process_info", ("g:p",)),
            ("get_process_rules", ("g:p",)),
            ("get_conflicts", ()),
            ("restart", ()),
            ("shutdown", ()),
        ):
            with self.subTest(name):
                self.assertFault(BAD_STATE, getattr(sup, name), *args, regex=regex)

    def test_2_what_needs_operation(self):
        sup = K["strict"]["n1"].supvisors
        regex = "^BAD_SUPVISORS_STATE: invalid Supvisors state=SYNCHRONIZATION - state expected in " + re.escape(
            "['OPERATION']"
        )
        for name, args in (
            ("start_application", ("CONFIG", "g")),
            ("restart_application", ("CONFIG", "g")),
            ("test_start_application", ("CONFIG", "g")),
            ("start_process", ("CONFIG", "g:p")),
            ("restart_process", ("CONFIG", "g:p")),
            ("test_start_process", ("CONFIG", "g:p")),
            ("start_any_process", ("CONFIG", "p")),
            ("update_numprocs", ("p", 2)),
            ("enable", ("p",)),
            ("disable", ("p",)),
            ("restart_sequence", ()),
        ):
            with self.subTest(name):
                self.assertFault(BAD_STATE, getattr(sup, name), *args, regex=regex)
        regex = re.escape("['OPERATION', 'CONCILIATION']") + "$"
        self.assertFault(BAD_STATE, sup.stop_application, "g", regex=regex)
        self.assertFault(BAD_STATE, sup.stop_process, "g:p", regex=regex)
        self.assertFault(BAD_STATE, sup.conciliate, "USER", regex=re.escape("['CONCILIATION']") + "$")

    def test_2_what_is_accepted(self):
        sup = K["strict"]["n1"].supvisors
        self.assertEqual("0.19", sup.get_api_version())
        self.assertEqual(3, len(sup.get_all_instances_info()))
        self.assertEqual("STOPPED", sup.get_instance_info("n3")[0]["statename"])
        self.assertEqual(["p"], [i["name"] for i in sup.get_all_local_process_info()])
        self.assertEqual("CONFIG", sup.get_strategies()["starting"])
        self.assertIs(True, sup.change_log_level("info"))

    def test_2_end_sync_needs_the_user_option(self):
        self.assertFault(
            NOT_APPLICABLE,
            K["strict"]["n1"].supvisors.end_sync,
            text="NOT_APPLICABLE: USER expected in synchro_options",
        )

    def test_3_ends_with_the_last_node(self):
        c = K["strict"]
        c["n3"].start()
        c.wait_operation()
        self.assertEqual("n1", c.master().nick)
        self.assertIs(False, c["n2"].supvisors.get_supvisors_state()["degraded_mode"])
        c["n1"].wait_process("g:p", "RUNNING")


class TimeoutOption(ClusterCase):
    def test_1_operation_without_the_missing_node(self):
        c = K["timeout"]
        c.wait_operation()
        for node in c.up():
            self.assertEqual("n2", c[c.nick_of(node.master())].nick)
            self.assertEqual("STOPPED", node.sees(c["n1"]))

    def test_2_timeout_alone_is_not_degraded(self):
        c = K["timeout"]
        self.assertIs(False, c["n2"].supvisors.get_supvisors_state()["degraded_mode"])

    def test_3_late_node_takes_the_master_it_finds(self):
        c = K["timeout"]
        c["n1"].start()
        c.wait_operation()
        self.assertEqual("n2", c.master().nick)
        self.assertEqual("RUNNING", c["n2"].sees(c["n1"]))

    def test_4_late_node_knows_the_processes(self):
        c = K["timeout"]
        c["n1"].wait_process("g:p", "RUNNING")
        self.assertEqual(c["n2"].where("g:p"), c["n1"].where("g:p"))
        self.assertEqual(["n2"], c["n1"].where("g:p"))


class Core(ClusterCase):
    def test_core_nodes_are_enough(self):
        c = K["core"]
        c.wait_operation()
        self.assertEqual("n2", c.master().nick)
        self.assertEqual("STOPPED", c["n2"].sees(c["n1"]))
        self.assertIs(False, c["n3"].supvisors.get_supvisors_state()["degraded_mode"])

    def test_master_among_the_core_nodes(self):
        c = K["prefer"].wait_operation()
        self.assertEqual("n2", c.master().nick)
        # CONFIG follows supvisors_list, whoever the master is
        c["n1"].wait_process("g:p", "RUNNING")
        self.assertEqual(["n1"], c["n1"].where("g:p"))


class User(ClusterCase):
    def test_1_waits_for_the_user(self):
        c = K["user"]
        for node in c:
            in_sync(node)
        time.sleep(6)
        self.assertEqual(["SYNCHRONIZATION"] * 3, [n.state() for n in c])

    def test_2_faults(self):
        sup = K["user"]["n1"].supvisors
        self.assertFault(BAD_NAME, sup.end_sync, "zz", text="BAD_NAME: unknown Supvisors identifier=zz")

    def test_3_end_with_a_chosen_master(self):
        c = K["user"]
        self.assertIs(True, c["n1"].supvisors.end_sync("n3"))
        c.wait_operation()
        self.assertEqual("n3", c.master().nick)

    def test_4_refused_afterwards(self):
        self.assertFault(BAD_STATE, K["user"]["n2"].supvisors.end_sync, "n1")


class Election(ClusterCase):
    def test_smallest_nickname(self):
        c = K["names"].wait_operation()
        self.assertEqual("alpha", c.master().nick)

    def test_distribution_follows_the_list(self):
        c = K["names"].wait_operation()
        c["beta"].wait_process("g:p", "RUNNING")
        self.assertEqual(["zeta"], c["beta"].where("g:p"))
