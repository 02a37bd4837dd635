"""Order of the starts and stops, starting failure strategies, the automatic start sequence."""

# weight: 4
import os
import signal
import xmlrpc.client

from cluster_harness import (
    ABNORMAL_TERMINATION,
    Cluster,
    ClusterCase,
    app,
    broken,
    group,
    once,
    prg,
    program,
    rules,
    wait_until,
)

C = None


def setUpModule():
    global C
    # startsecs: the traces of two steps are one second apart at least
    programs = "".join(program(n, startsecs=1) for n in ("a1", "a2", "a3", "a0", "b1", "w2", "m1", "m2")) + once(
        "w1", 2
    )
    groups = (
        group("alpha", "a1", "a2", "a3", "a0")
        + group("beta", "b1")
        + group("waiter", "w1", "w2")
        + group("manual", "m1", "m2")
    )
    elements = [
        app(
            "alpha",
            [
                prg("a1", start_sequence=1, stop_sequence=1, identifiers="n2"),
                prg("a2", start_sequence=2, stop_sequence=3, identifiers="n3"),
                prg("a3", start_sequence=3, stop_sequence=2, identifiers="n1"),
                prg("a0"),
            ],
            start_sequence=2,
            stop_sequence=1,
        ),
        app("beta", [prg("b1", start_sequence=1)], start_sequence=3),
        app("waiter", [prg("w1", start_sequence=1, wait_exit="true"), prg("w2", start_sequence=2)], start_sequence=1),
        app("manual", [prg("m1", start_sequence=2), prg("m2", start_sequence=1)]),
    ]
    for kind in ("ABORT", "STOP", "CONTINUE"):
        name = kind.lower()
        programs += program(name + "1", startsecs=1) + broken(name + "2") + program(name + "3") + program(name + "4")
        groups += group(name, *(name + str(i) for i in (1, 2, 3, 4)))
        elements.append(
            app(
                name,
                [
                    prg(name + "1", start_sequence=1),
                    prg(name + "2", start_sequence=2, required="true"),
                    prg(name + "3", start_sequence=3),
                ],
                starting_failure_strategy=kind,
            )
        )
    programs += program("opt1") + broken("opt2") + program("opt3")
    groups += group("opt", "opt1", "opt2", "opt3")
    elements.append(
        app("opt", [prg("opt%d" % i, start_sequence=i) for i in (1, 2, 3)], starting_failure_strategy="STOP")
    )
    C = Cluster(programs=programs + groups, rules=rules(*elements))


def tearDownModule():
    if C:
        C.close()


def order(verb, *names):
    """Names of the programs in the order they left their trace."""
    return [a[2] for a in C.activity(verb) if a[2] in names]


class Case(ClusterCase):
    def setUp(self):
        C.wait_operation()
        self.n1 = C["n1"]
        self.sup = self.n1.supvisors


class Automatic(Case):
    """What happened before the first OPERATION. The classes run in alphabetical order."""

    def test_1_order_of_applications_and_processes(self):
        self.n1.wait_process("beta:b1", "RUNNING")
        wait_until(lambda: order("start", "b1"), 20)
        self.assertEqual(["w1", "w2", "a1", "a2", "a3", "b1"], order("start", "w1", "w2", "a1", "a2", "a3", "b1", "a0"))

    def test_1_places(self):
        nodes = {a[2]: a[3] for a in C.activity("start")}
        self.assertEqual(("n2", "n3", "n1"), tuple(nodes[a] for a in ("a1", "a2", "a3")))

    def test_1_next_step_after_running(self):
        times = {a[2]: a[0] for a in C.activity("start")}
        self.assertGreaterEqual(times["a2"] - times["a1"], 0.9)

    def test_1_wait_exit(self):
        ends = {a[2]: a[0] for a in C.activity("end")}
        starts = {a[2]: a[0] for a in C.activity("start")}
        self.assertGreaterEqual(starts["w2"], ends["w1"])
        self.assertEqual("EXITED", self.n1.process("waiter:w1")["statename"])

    def test_1_rank_zero_is_not_started(self):
        self.assertEqual("STOPPED", self.n1.process("alpha:a0")["statename"])
        self.assertEqual("STOPPED", self.n1.application("manual")["statename"])

    def test_2_restart_sequence_starts_what_is_in_failure(self):
        os.kill(self.n1.supervisor.getProcessInfo("beta:b1")["pid"], signal.SIGKILL)
        self.n1.wait_process("beta:b1", "EXITED")
        wait_until(lambda: self.n1.application("beta")["minor_failure"], 20)
        C.mark()
        self.assertIs(True, self.sup.restart_sequence())
        self.n1.wait_process("beta:b1", "RUNNING")
        self.assertEqual(["b1"], order("start", "b1", "a1", "a2", "a3", "m1", "m2"))

    def test_3_restart_sequence_leaves_what_was_stopped_on_purpose(self):
        self.sup.stop_application("beta")
        self.assertFault(
            ABNORMAL_TERMINATION,
            self.sup.restart_sequence,
            text="ABNORMAL_TERMINATION: failed to trigger start sequence",
        )
        self.assertEqual("STOPPED", self.n1.process("beta:b1")["statename"])


class Sequence(Case):
    def test_start_order_of_an_application(self):
        C.mark()
        self.sup.start_application("CONFIG", "manual")
        wait_until(lambda: len(order("start", "m1", "m2")) == 2, 20)
        self.assertEqual(["m2", "m1"], order("start", "m1", "m2"))

    def test_stop_order_by_stop_sequence(self):
        C.mark()
        self.sup.stop_application("alpha")
        wait_until(lambda: len(order("stop", "a1", "a2", "a3")) == 3, 40)
        self.assertEqual(["a2", "a3", "a1"], order("stop", "a1", "a2", "a3"))

    def test_stop_order_is_the_start_order_reversed(self):
        if self.n1.application("manual")["statename"] == "STOPPED":
            self.sup.start_application("CONFIG", "manual")
            self.n1.wait_process("manual:m1", "RUNNING")
        C.mark()
        self.sup.stop_application("manual")
        wait_until(lambda: len(order("stop", "m1", "m2")) == 2, 40)
        self.assertEqual(["m1", "m2"], order("stop", "m1", "m2"))


class StartingFailure(Case):
    def states(self, name):
        return [self.n1.process("%s:%s%d" % (name, name, i))["statename"] for i in (1, 2, 3)]

    def wait_states(self, name, *want):
        wait_until(
            lambda: self.states(name) == list(want) or (_ for _ in ()).throw(OSError(self.states(name))),
            40,
            "%s %s" % (name, want),
        )

    def start(self, name):
        try:
            return self.sup.start_application("CONFIG", name)
        except xmlrpc.client.Fault as fault:
            return fault.faultCode, fault.faultString

    def test_abort(self):
        self.assertIs(True, self.start("abort"))
        self.wait_states("abort", "RUNNING", "FATAL", "STOPPED")
        info = self.n1.application("abort")
        self.assertEqual(("RUNNING", True), (info["statename"], info["major_failure"]))

    def test_stop(self):
        self.start("stop")
        self.wait_states("stop", "STOPPED", "FATAL", "STOPPED")
        info = self.n1.application("stop")
        self.assertEqual(("STOPPED", True), (info["statename"], info["major_failure"]))

    def test_continue(self):
        self.assertIs(True, self.start("continue"))
        self.wait_states("continue", "RUNNING", "FATAL", "RUNNING")
        info = self.n1.application("continue")
        self.assertEqual(("RUNNING", True), (info["statename"], info["major_failure"]))

    def test_optional_process(self):
        # not required: the strategy does not apply
        self.assertIs(True, self.start("opt"))
        self.wait_states("opt", "RUNNING", "FATAL", "RUNNING")
        info = self.n1.application("opt")
        self.assertEqual(("RUNNING", False, True), (info["statename"], info["major_failure"], info["minor_failure"]))
