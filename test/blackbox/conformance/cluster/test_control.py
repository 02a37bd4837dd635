"""Start, stop and restart of applications and processes; faults in OPERATION."""

# weight: 2
import re
import xmlrpc.client

from cluster_harness import (
    ABNORMAL_TERMINATION,
    ALREADY_STARTED,
    BAD_NAME,
    BAD_STARTING_STRATEGY,
    INCORRECT_PARAMETERS,
    NOT_MANAGED,
    NOT_RUNNING,
    ClusterCase,
    sample,
    wait_until,
)

C = None


def setUpModule():
    global C
    C = sample()


def tearDownModule():
    if C:
        C.close()


class Case(ClusterCase):
    def setUp(self):
        self.n1, self.n2, self.n3 = C.nodes
        self.sup = self.n1.supvisors
        C.wait_operation()

    def tearDown(self):
        """Everything is stopped for the next case."""
        C.wait_state("OPERATION", "CONCILIATION")
        for info in self.sup.get_all_process_info():
            if info["identifiers"] or info["statename"] in ("STARTING", "RUNNING", "BACKOFF"):
                try:
                    self.sup.stop_process("%(application_name)s:%(process_name)s" % info)
                except xmlrpc.client.Fault:
                    pass

        def idle():
            state = self.sup.get_supvisors_state()
            return (
                not state["starting_jobs"]
                and not state["stopping_jobs"]
                and state["fsm_statename"] == "OPERATION"
                and not any(i["identifiers"] for i in self.sup.get_all_process_info())
            )

        wait_until(idle, 60, "all stopped")


class Applications(Case):
    def test_start_and_stop(self):
        self.assertIs(True, self.sup.start_application("CONFIG", "app"))
        self.n1.wait_process("app:one", "RUNNING")
        self.n1.wait_process("app:two", "RUNNING")
        self.assertEqual((["n1"], ["n2"], []), tuple(self.n1.where("app:" + p) for p in ("one", "two", "three")))
        self.assertEqual("RUNNING", self.n1.application("app")["statename"])
        self.assertIs(True, self.sup.stop_application("app"))
        self.assertEqual({"STOPPED"}, {r["statename"] for r in self.sup.get_process_info("app:*")})
        self.assertEqual("STOPPED", self.n1.application("app")["statename"])

    def test_every_node_sees_the_start(self):
        self.sup.start_application("CONFIG", "app")
        for node in C:
            node.wait_process("app:two", "RUNNING")
            self.assertEqual(["n2"], node.where("app:two"))
            wait_until(lambda: node.application("app")["statename"] == "RUNNING", 20)

    def test_start_through_another_node(self):
        self.assertIs(True, self.n3.supvisors.start_application(0, "app"))
        self.n3.wait_process("app:two", "RUNNING")
        self.assertEqual(["n1"], self.n3.where("app:one"))

    def test_start_without_waiting(self):
        self.assertIs(True, self.sup.start_application("CONFIG", "app", False))
        self.n1.wait_process("app:one", "RUNNING")
        self.n1.wait_process("app:two", "RUNNING")

    def test_stop_without_waiting(self):
        self.sup.start_application("CONFIG", "app")
        self.n1.wait_process("app:two", "RUNNING")
        self.assertIs(True, self.sup.stop_application("app", False))
        self.n1.wait_process("app:one", "STOPPED")
        self.n1.wait_process("app:two", "STOPPED")

    def test_restart_a_running_application(self):
        self.sup.start_application("CONFIG", "app")
        self.n1.wait_process("app:two", "RUNNING")
        pid = self.n1.supvisors.get_local_process_info("app:one")["pid"]
        self.assertIs(True, self.sup.restart_application("CONFIG", "app"))
        self.n1.wait_process("app:one", "RUNNING")
        self.assertNotEqual(pid, self.sup.get_local_process_info("app:one")["pid"])

    def test_restart_a_stopped_application(self):
        self.assertIs(True, self.sup.restart_application(0, "app"))
        self.n1.wait_process("app:one", "RUNNING")

    def test_start_single_instance(self):
        self.assertIs(True, self.sup.start_application("CONFIG", "single"))
        self.n1.wait_process("single:mono1", "RUNNING")
        self.n1.wait_process("single:mono2", "RUNNING")
        self.assertEqual([["n3"], ["n3"]], [self.n1.where("single:mono%d" % i) for i in (1, 2)])

    def test_load_of_the_instance(self):
        self.sup.start_application("CONFIG", "single")
        wait_until(lambda: self.sup.get_instance_info("n3")[0]["loading"] == 10, 20)
        self.assertEqual(0, self.sup.get_instance_info("n1")[0]["loading"])
        self.sup.stop_application("single")
        wait_until(lambda: self.sup.get_instance_info("n3")[0]["loading"] == 0, 20)

    def test_start_already_started(self):
        self.sup.start_application("CONFIG", "app")
        self.assertFault(ALREADY_STARTED, self.sup.start_application, "CONFIG", "app", text="ALREADY_STARTED: app")
        self.assertFault(ALREADY_STARTED, self.sup.test_start_application, "CONFIG", "app", text="ALREADY_STARTED: app")
        self.n1.wait_process("app:two", "RUNNING")

    def test_strategy_faults(self):
        for call in (self.sup.start_application, self.sup.restart_application):
            self.assertFault(
                INCORRECT_PARAMETERS,
                call,
                "BAD",
                "app",
                regex="^INCORRECT_PARAMETERS: invalid .* value=BAD - " + re.escape(BAD_STARTING_STRATEGY),
            )
            self.assertFault(
                INCORRECT_PARAMETERS, call, 6, "app", regex=r"value=6 - integer expected in \[0, 1, 2, 3, 4, 5\]$"
            )
            self.assertFault(INCORRECT_PARAMETERS, call, "config", "app")
            self.assertFault(INCORRECT_PARAMETERS, call, 1.5, "app", regex="type string or integer expected$")

    def test_name_faults(self):
        text = "BAD_NAME: application=zz unknown to Supvisors"
        self.assertFault(BAD_NAME, self.sup.start_application, "CONFIG", "zz", text=text)
        self.assertFault(BAD_NAME, self.sup.stop_application, "zz", text=text)
        self.assertFault(BAD_NAME, self.sup.restart_application, "CONFIG", "zz", text=text)

    def test_the_strategy_is_checked_before_the_name(self):
        self.assertFault(INCORRECT_PARAMETERS, self.sup.start_application, "BAD", "zz")

    def test_not_managed(self):
        self.assertFault(NOT_MANAGED, self.sup.start_application, "CONFIG", "loose", text="NOT_MANAGED: loose")
        self.assertFault(NOT_MANAGED, self.sup.stop_application, "loose", text="NOT_MANAGED: loose")

    def test_stop_already_stopped(self):
        self.assertFault(NOT_RUNNING, self.sup.stop_application, "app", text="NOT_RUNNING: failed to stop app")

    def test_nothing_to_start(self):
        self.assertFault(
            ABNORMAL_TERMINATION,
            self.sup.start_application,
            "CONFIG",
            "empty",
            text="ABNORMAL_TERMINATION: failed to start empty",
        )

    def test_failed_start(self):
        self.assertFault(NOT_RUNNING, self.sup.start_application, "CONFIG", "badapp", text="NOT_RUNNING: badapp")
        self.assertEqual("FATAL", self.n1.process("badapp:bad")["statename"])
        info = self.n1.application("badapp")
        self.assertEqual(("STOPPED", True, False), (info["statename"], info["major_failure"], info["minor_failure"]))

    def test_application_that_ends(self):
        # wait_exit: the process has exited when the start is over, so the application is not RUNNING
        self.assertFault(NOT_RUNNING, self.sup.start_application, "CONFIG", "brief", text="NOT_RUNNING: brief")
        info = self.n1.process("brief:short")
        self.assertEqual(("EXITED", True), (info["statename"], info["expected_exit"]))


class Processes(Case):
    def test_start_and_stop(self):
        self.assertIs(True, self.sup.start_process("CONFIG", "plain"))
        info = self.n1.process("plain")
        self.assertEqual(
            (20, "RUNNING", [self.n1.ident], ""),
            tuple(info[k] for k in ("statecode", "statename", "identifiers", "extra_args")),
        )
        self.assertIs(True, self.sup.stop_process("plain"))
        self.assertEqual("STOPPED", self.n1.process("plain")["statename"])

    def test_extra_arguments(self):
        self.assertIs(True, self.sup.start_process("LOCAL", "plain", "-x 12 --name=value"))
        for node in C:
            wait_until(lambda: node.process("plain")["extra_args"] == "-x 12 --name=value", 20)
        wait_until(
            lambda: any(a[2] == "plain" and a[4][-3:] == ["-x", "12", "--name=value"] for a in C.activity("start")),
            20,
            "arguments in the command line",
        )

    def test_extra_arguments_are_replaced_at_the_next_start(self):
        self.sup.start_process("LOCAL", "loose:lo1", "-first")
        self.sup.stop_process("loose:lo1")
        self.sup.start_process("LOCAL", "loose:lo1")
        self.assertEqual("", self.n1.process("loose:lo1")["extra_args"])

    def test_start_a_group(self):
        self.assertIs(True, self.sup.start_process(3, "loose:*", "-g"))
        for name in ("loose:lo1", "loose:lo2"):
            info = self.n1.wait_process(name, "RUNNING")
            self.assertEqual(("-g", [self.n1.ident]), (info["extra_args"], info["identifiers"]))
        self.assertIs(True, self.sup.stop_process("loose:*"))

    def test_start_where_the_program_is_known(self):
        self.assertIs(True, self.sup.start_process("CONFIG", "only2"))
        self.n1.wait_where("only2", ["n2"])

    def test_start_without_waiting(self):
        self.assertIs(True, self.sup.start_process("CONFIG", "app:one", "", False))
        self.n1.wait_process("app:one", "RUNNING")

    def test_local_strategy_of_every_node(self):
        for node in C:
            self.assertIs(True, node.supvisors.start_process("LOCAL", "plain"))
            self.n1.wait_where("plain", [node.nick])
            node.supvisors.stop_process("plain")
            for other in C:  # every node must have seen it before the next one is asked
                other.wait_process("plain", "STOPPED")

    def test_start_already_started(self):
        self.sup.start_process("CONFIG", "plain")
        self.assertFault(ALREADY_STARTED, self.sup.start_process, "CONFIG", "plain", text="ALREADY_STARTED: plain")
        self.assertFault(ALREADY_STARTED, self.sup.test_start_process, "CONFIG", "plain", text="ALREADY_STARTED: plain")

    def test_failed_start(self):
        self.assertFault(
            NOT_RUNNING, self.sup.start_process, "CONFIG", "badapp:bad", text="NOT_RUNNING: processes=['badapp:bad']"
        )
        self.n1.wait_process("badapp:bad", "FATAL")

    def test_missing_program_file(self):
        self.assertFault(
            NOT_RUNNING, self.sup.start_process, "CONFIG", "ghost", text="NOT_RUNNING: processes=['ghost']"
        )
        self.n1.wait_process("ghost", "FATAL")

    def test_no_resource(self):
        self.assertFault(
            ABNORMAL_TERMINATION,
            self.sup.start_process,
            "LOCAL",
            "only2",
            text="ABNORMAL_TERMINATION: failed to start only2",
        )
        # the reason is shown as a forced state
        self.assertEqual("FATAL", self.n1.process("only2")["statename"])

    def test_name_and_strategy_faults(self):
        text = "BAD_NAME: application=zz unknown to Supvisors"
        self.assertFault(BAD_NAME, self.sup.start_process, "CONFIG", "zz", text=text)
        self.assertFault(BAD_NAME, self.sup.stop_process, "zz", text=text)
        self.assertFault(BAD_NAME, self.sup.restart_process, "CONFIG", "zz", text=text)
        self.assertFault(
            BAD_NAME, self.sup.stop_process, "app:zz", text="BAD_NAME: process=zz unknown in application=app"
        )
        for call in (self.sup.start_process, self.sup.restart_process):
            self.assertFault(INCORRECT_PARAMETERS, call, "NONE", "plain", regex=re.escape(BAD_STARTING_STRATEGY))

    def test_stop_already_stopped(self):
        self.assertFault(NOT_RUNNING, self.sup.stop_process, "loose:lo1", text="NOT_RUNNING: loose:lo1 already stopped")
        self.assertFault(NOT_RUNNING, self.sup.stop_process, "loose:*", text="NOT_RUNNING: loose:* already stopped")

    def test_restart(self):
        self.sup.start_process("LOCAL", "plain")
        pid = self.sup.get_local_process_info("plain")["pid"]
        self.assertIs(True, self.sup.restart_process("LOCAL", "plain", "-again"))
        info = self.n1.wait_process("plain", "RUNNING")
        self.assertEqual("-again", info["extra_args"])
        self.assertNotEqual(pid, self.sup.get_local_process_info("plain")["pid"])

    def test_restart_a_stopped_process(self):
        self.assertIs(True, self.sup.restart_process("CONFIG", "loose:lo2"))
        self.n1.wait_process("loose:lo2", "RUNNING")

    def test_stop_reaches_every_instance_of_an_unmanaged_program(self):
        for node in C:
            node.supervisor.startProcess("loose:lo1")
        self.n1.wait_where("loose:lo1", ["n1", "n2", "n3"])
        self.assertEqual("OPERATION", self.n1.state())
        self.assertIs(True, self.sup.stop_process("loose:lo1"))
        self.n1.wait_where("loose:lo1", [])
