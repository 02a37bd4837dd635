"""Conflicts: the same managed program running on two nodes."""

# weight: 5
import re
import time

from cluster_harness import (
    BAD_STATE,
    INCORRECT_PARAMETERS,
    PROCESS_INFO,
    Cluster,
    ClusterCase,
    app,
    group,
    prg,
    program,
    rules,
)

K = {}


def programs():
    return "".join(program(p) for p in ("p", "q", "r", "s", "free")) + group("g", "p", "q") + group("f", "r", "s")


def text():
    return rules(
        app("g", [prg("p", running_failure_strategy="RESTART_PROCESS"), prg("q", start_sequence=1)]),
        app("f", [prg("r", running_failure_strategy="STOP_APPLICATION"), prg("s")]),
    )


def setUpModule():
    K["user"] = Cluster(programs=programs(), rules=text(), wait=False)
    K["seni"] = Cluster(
        nodes=("n1", "n2"), programs=programs(), rules=text(), wait=False, options={"conciliation_strategy": "SENICIDE"}
    )
    K["stop"] = Cluster(
        nodes=("n1", "n2"), programs=programs(), rules=text(), wait=False, options={"conciliation_strategy": "STOP"}
    )


def tearDownModule():
    for cluster in K.values():
        cluster.close()


class Base(ClusterCase):
    def conflict(self, c, namespec, *nicks):
        """The program is started on these nodes, a bit later on each one."""
        for nick in nicks:
            c[nick].supervisor.startProcess(namespec)
            time.sleep(1.5)

    def clean(self, c):
        for node in c:
            for info in node.supervisor.getAllProcessInfo():
                if info["statename"] == "RUNNING":
                    node.supervisor.stopProcess("%(group)s:%(name)s" % info)
        c.wait_operation()


class User(Base):
    def setUp(self):
        self.c = K["user"].wait_operation()
        self.sup = self.c["n1"].supvisors

    def tearDown(self):
        self.clean(self.c)

    def start(self, *nicks):
        self.conflict(self.c, "g:p", *nicks)
        self.c.wait_state("CONCILIATION")

    def test_conflict_seen_by_all(self):
        self.start("n2", "n3")
        for node in self.c:
            state = node.supvisors.get_supvisors_state()
            self.assertEqual((5, "CONCILIATION"), (state["fsm_statecode"], state["fsm_statename"]))
            conflicts = node.supvisors.get_conflicts()
            self.assertEqual(1, len(conflicts))
            self.assertShape(PROCESS_INFO, conflicts[0])
            self.assertEqual(
                ("g", "p", "RUNNING"), tuple(conflicts[0][k] for k in ("application_name", "process_name", "statename"))
            )
            self.assertEqual(sorted(self.c.idents("n2", "n3")), sorted(conflicts[0]["identifiers"]))

    def test_user_strategy_waits(self):
        self.start("n1", "n2")
        self.assertIs(False, self.sup.conciliate("USER"))
        time.sleep(6)
        self.assertEqual("CONCILIATION", self.c["n1"].state())
        self.assertEqual(1, len(self.sup.get_conflicts()))

    def test_solved_by_hand(self):
        self.start("n1", "n3")
        self.c["n1"].supervisor.stopProcess("g:p")
        self.c.wait_operation()
        self.assertEqual((["n3"], []), (self.c["n2"].where("g:p"), self.sup.get_conflicts()))

    def test_what_is_refused_meanwhile(self):
        self.start("n1", "n2")
        regex = "^BAD_SUPVISORS_STATE: invalid Supvisors state=CONCILIATION - state expected in " + re.escape(
            "['OPERATION']"
        )
        for name, args in (
            ("start_process", ("CONFIG", "f:r")),
            ("start_application", ("CONFIG", "g")),
            ("restart_process", ("CONFIG", "f:r")),
            ("update_numprocs", ("free", 2)),
            ("disable", ("free",)),
            ("restart_sequence", ()),
        ):
            with self.subTest(name):
                self.assertFault(BAD_STATE, getattr(self.sup, name), *args, regex=regex)

    def test_stopping_is_accepted_meanwhile(self):
        self.start("n1", "n2")
        self.assertIs(True, self.sup.stop_process("g:p"))
        self.c.wait_operation()
        self.assertEqual([], self.c["n1"].where("g:p"))

    def test_bad_strategies(self):
        self.start("n1", "n2")
        names = re.escape("['SENICIDE', 'INFANTICIDE', 'USER', 'STOP', 'RESTART', 'RUNNING_FAILURE']")
        self.assertFault(
            INCORRECT_PARAMETERS, self.sup.conciliate, "BAD", regex="value=BAD - string expected in %s$" % names
        )
        self.assertFault(
            INCORRECT_PARAMETERS, self.sup.conciliate, 6, regex=r"value=6 - integer expected in \[0, 1, 2, 3, 4, 5\]$"
        )
        self.assertFault(INCORRECT_PARAMETERS, self.sup.conciliate, "senicide")

    def test_senicide(self):
        self.start("n2", "n1")
        self.assertIs(True, self.sup.conciliate("SENICIDE"))
        self.c.wait_operation()
        self.assertEqual(["n1"], self.c["n2"].where("g:p"))

    def test_infanticide_as_number(self):
        self.start("n2", "n1")
        self.assertIs(True, self.sup.conciliate(1))
        self.c.wait_operation()
        self.assertEqual(["n2"], self.c["n1"].where("g:p"))

    def test_stop(self):
        self.start("n2", "n3")
        self.assertIs(True, self.sup.conciliate("STOP"))
        self.c.wait_operation()
        self.assertEqual([], self.c["n1"].where("g:p"))

    def test_restart(self):
        self.start("n2", "n3")
        self.c.mark()
        self.assertIs(True, self.sup.conciliate("RESTART"))
        # starting_strategy CONFIG: the first node of the list
        self.c["n1"].wait_where("g:p", ["n1"])
        self.c.wait_operation()
        self.assertEqual(2, len(self.c.activity("stop")))

    def test_no_conflict_for_unmanaged_programs(self):
        self.conflict(self.c, "free", "n1", "n2")
        self.c["n1"].wait_where("free", ["n1", "n2"])
        time.sleep(6)
        self.assertEqual(("OPERATION", []), (self.c["n1"].state(), self.sup.get_conflicts()))


class Automatic(Base):
    def test_senicide(self):
        c = K["seni"].wait_operation()
        self.assertEqual("SENICIDE", c["n1"].supvisors.get_strategies()["conciliation"])
        self.conflict(c, "g:p", "n1", "n2")
        c["n1"].wait_where("g:p", ["n2"])
        c.wait_operation()
        self.assertEqual([], c["n1"].supvisors.get_conflicts())

    def test_senicide_of_two_programs(self):
        c = K["seni"].wait_operation()
        for node in c:
            for namespec in ("f:r", "f:s"):
                node.supervisor.startProcess(namespec)
            time.sleep(1.5)
        for namespec in ("f:r", "f:s"):
            c["n1"].wait_where(namespec, ["n2"])
        c.wait_operation()

    def test_stop(self):
        c = K["stop"].wait_operation()
        self.conflict(c, "g:p", "n1", "n2")
        c["n1"].wait_where("g:p", [])
        c.wait_operation()
        self.assertEqual("STOPPED", c["n2"].process("g:p")["statename"])
