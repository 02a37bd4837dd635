"""update_numprocs, enable / disable and their persistence, log level, statistics control."""

# weight: 3
import json
import os
import re
import xmlrpc.client

from cluster_harness import (
    ABNORMAL_TERMINATION,
    BAD_NAME,
    DISABLED,
    INCORRECT_PARAMETERS,
    NOT_APPLICABLE,
    ClusterCase,
    sample,
    wait_until,
)

C = None


def setUpModule():
    global C
    C = sample(
        options={"stats_enabled": "HOST", "stats_collecting_period": "3"},
        node_options={n: {"disabilities_file": "@/disabilities.json"} for n in ("n1", "n2", "n3")},
        start=False,
    )
    for node in C:
        # the file is next to the configuration of the node
        with open(node.conf) as stream:
            text = stream.read()
        node.write("supervisord.conf", text.replace("@/", node.dir + "/"))
        node.start()
    C.wait_operation()


def tearDownModule():
    if C:
        C.close()


class Case(ClusterCase):
    def setUp(self):
        C.wait_operation()
        self.n1, self.n2, self.n3 = C.nodes
        self.sup = self.n1.supvisors

    def names(self, node=None):
        return sorted(
            i["name"] for i in (node or self.n1).supvisors.get_all_local_process_info() if i["group"] == "nums"
        )

    def disabilities(self, node):
        with open(os.path.join(node.dir, "disabilities.json")) as stream:
            return json.load(stream)


def numbers(count):
    return ["num_%02d" % i for i in range(count)]


class Numprocs(Case):
    def tearDown(self):
        self.sup.update_numprocs("num", 3)
        for name in numbers(6):
            try:
                self.sup.stop_process("nums:" + name)
            except xmlrpc.client.Fault:
                pass

    def test_increase(self):
        self.assertIs(True, self.sup.update_numprocs("num", 5))
        self.assertEqual(numbers(5), self.names())
        wait_until(lambda: len(self.sup.get_process_info("nums:*")) == 5, 20)
        info = self.sup.get_local_process_info("nums:num_04")
        self.assertEqual(("num", 4, "STOPPED"), (info["program_name"], info["process_index"], info["statename"]))

    def test_only_the_node_asked_changes(self):
        self.sup.update_numprocs("num", 4)
        self.assertEqual(numbers(4), self.names())
        self.assertEqual(numbers(3), self.names(self.n2))
        wait_until(lambda: len(self.n2.supvisors.get_process_info("nums:*")) == 4, 20)

    def test_added_process_can_run(self):
        self.sup.update_numprocs("num", 4)
        self.assertIs(True, self.sup.start_args("nums:num_03", ""))
        self.n2.wait_where("nums:num_03", ["n1"])

    def test_decrease(self):
        self.sup.update_numprocs("num", 5)
        self.assertIs(True, self.sup.update_numprocs("num", 2))
        self.assertEqual(numbers(2), self.names())

    def test_process_forgotten_when_no_node_has_it(self):
        self.sup.update_numprocs("num", 4)
        self.n3.wait_process("nums:num_03", "STOPPED")
        self.sup.update_numprocs("num", 3)
        wait_until(lambda: len(self.n3.supvisors.get_process_info("nums:*")) == 3, 20)
        self.assertFault(BAD_NAME, self.n3.supvisors.get_process_info, "nums:num_03")

    def test_decrease_stops_what_is_running(self):
        self.sup.update_numprocs("num", 4)
        self.sup.start_args("nums:num_03", "")
        self.n1.wait_process("nums:num_03", "RUNNING")
        pid = self.sup.get_local_process_info("nums:num_03")["pid"]
        self.assertIs(True, self.sup.update_numprocs("num", 3))
        self.assertEqual(numbers(3), self.names())
        self.assertRaises(OSError, os.kill, pid, 0)

    def test_lazy_decrease(self):
        self.sup.update_numprocs("num", 4)
        self.sup.start_args("nums:num_03", "")
        self.n1.wait_process("nums:num_03", "RUNNING")
        self.assertIs(True, self.sup.update_numprocs("num", 3, True, True))
        self.assertEqual(numbers(4), self.names())
        self.assertEqual("RUNNING", self.sup.get_local_process_info("nums:num_03")["statename"])
        self.sup.stop_process("nums:num_03")
        wait_until(lambda: self.names() == numbers(3), 30, "lazy removal")

    def test_same_value(self):
        self.assertIs(True, self.sup.update_numprocs("num", 3))
        self.assertEqual(numbers(3), self.names())

    def test_value_as_string(self):
        self.assertIs(True, self.sup.update_numprocs("num", "4"))
        self.assertEqual(numbers(4), self.names())

    def test_faults(self):
        for value in (0, -1, "a"):
            self.assertFault(
                INCORRECT_PARAMETERS,
                self.sup.update_numprocs,
                "num",
                value,
                text="INCORRECT_PARAMETERS: program=num incorrect numprocs=%s - integer > 0 expected" % value,
            )
        self.assertFault(BAD_NAME, self.sup.update_numprocs, "zz", 2, text="BAD_NAME: program=zz unknown to Supvisors")
        self.assertFault(BAD_NAME, self.sup.update_numprocs, "only2", 2)


class NotApplicable(Case):
    def test_program_whose_name_has_no_number(self):
        self.assertFault(
            NOT_APPLICABLE,
            self.sup.update_numprocs,
            "plain",
            2,
            text="NOT_APPLICABLE: numprocs not applicable to program=plain",
        )


class Disabilities(Case):
    def tearDown(self):
        for name in ("plain", "lo1", "num"):
            self.sup.enable(name)
        for info in self.sup.get_all_process_info():
            if info["identifiers"]:
                self.sup.stop_process("%(application_name)s:%(process_name)s" % info)

    def test_file_written_at_start(self):
        data = self.disabilities(self.n2)
        self.assertEqual(
            {
                "one",
                "two",
                "three",
                "plain",
                "lo1",
                "lo2",
                "num",
                "bad",
                "short",
                "ghost",
                "heavy",
                "heavy2",
                "mono1",
                "mono2",
                "empty",
                "only2",
            },
            set(data),
        )
        self.assertEqual({False}, set(data.values()))

    def test_disable(self):
        self.assertIs(True, self.sup.disable("plain"))
        self.assertIs(True, self.sup.get_local_process_info("plain")["disabled"])
        self.assertIs(True, self.disabilities(self.n1)["plain"])
        self.assertIs(False, self.disabilities(self.n2)["plain"])
        self.assertIs(True, self.sup.enable("plain"))
        self.assertIs(False, self.sup.get_local_process_info("plain")["disabled"])
        self.assertIs(False, self.disabilities(self.n1)["plain"])

    def test_disabled_process_is_not_started_here(self):
        self.sup.disable("plain")
        self.assertFault(DISABLED, self.sup.start_args, "plain", "", text="DISABLED: plain")
        self.assertFault(DISABLED, self.n1.supervisor.startProcess, "plain", text="DISABLED: plain")
        self.assertFault(ABNORMAL_TERMINATION, self.sup.start_process, "LOCAL", "plain")

    def test_disabled_process_starts_elsewhere(self):
        self.sup.disable("plain")
        self.assertIs(True, self.sup.start_process("CONFIG", "plain"))
        self.assertEqual(["n2"], self.n1.where("plain"))

    def test_others_know_it(self):
        self.sup.disable("plain")
        wait_until(lambda: self.n3.supvisors.get_inner_process_info("n1", "plain")[0]["disabled"], 20)
        result = self.n3.supvisors.test_start_process("CONFIG", "plain")
        self.assertEqual([self.n2.ident], result[0]["running_identifiers"])

    def test_disable_stops_what_is_running(self):
        self.sup.start_args("loose:lo1", "")
        self.assertIs(True, self.sup.disable("lo1"))
        info = self.sup.get_local_process_info("loose:lo1")
        self.assertEqual(("STOPPED", True), (info["statename"], info["disabled"]))

    def test_without_waiting(self):
        self.assertIs(True, self.sup.disable("lo1", False))
        wait_until(lambda: self.sup.get_local_process_info("loose:lo1")["disabled"], 20)
        self.assertIs(True, self.sup.enable("lo1", False))
        wait_until(lambda: not self.sup.get_local_process_info("loose:lo1")["disabled"], 20)

    def test_homogeneous_program(self):
        self.sup.disable("num")
        self.assertEqual([True] * 3, [self.sup.get_local_process_info("nums:" + n)["disabled"] for n in numbers(3)])

    def test_twice(self):
        self.assertIs(True, self.sup.enable("plain"))
        self.assertIs(True, self.sup.disable("plain"))
        self.assertIs(True, self.sup.disable("plain"))

    def test_faults(self):
        for call in (self.sup.enable, self.sup.disable):
            self.assertFault(BAD_NAME, call, "zz", text="BAD_NAME: program=zz unknown to Supvisors")
            self.assertFault(BAD_NAME, call, "app:one")


class ZPersistence(Case):
    """The last class: n3 is restarted."""

    def test_disability_after_a_restart(self):
        self.n3.supvisors.disable("plain")
        self.n3.stop()
        wait_until(lambda: self.n1.sees(self.n3) == "STOPPED", 90)
        self.n3.start()
        C.wait_operation()
        self.assertIs(True, self.n3.supvisors.get_local_process_info("plain")["disabled"])
        self.assertIs(False, self.n3.supvisors.get_local_process_info("loose:lo1")["disabled"])
        self.assertFault(DISABLED, self.n3.supvisors.start_args, "plain", "")


class LogLevel(Case):
    def test_by_name(self):
        for name in ("critical", "error", "warn", "debug", "trace", "blather", "INFO", "info"):
            self.assertIs(True, self.sup.change_log_level(name))

    def test_by_number(self):
        for value in (50, 40, 30, 20, 10, 5, 3, 20):
            self.assertIs(True, self.sup.change_log_level(value))

    def test_faults(self):
        for value in ("bad", ""):
            self.assertFault(
                INCORRECT_PARAMETERS,
                self.sup.change_log_level,
                value,
                regex=re.escape(
                    "invalid logger value=%s - string expected in ['critical', 'error', 'warn', 'info', 'debug', "
                    "'trace', 'blather']" % value
                ),
            )
        self.assertFault(
            INCORRECT_PARAMETERS,
            self.sup.change_log_level,
            0,
            regex=re.escape("invalid logger value=0 - integer expected in [50, 40, 30, 20, 10, 5, 3]"),
        )
        self.assertFault(INCORRECT_PARAMETERS, self.sup.change_log_level, 1.0, regex="type string or integer expected$")

    def test_the_level_applies_to_the_log(self):
        def debug_lines():
            with open(os.path.join(self.n2.dir, "supervisord.log")) as stream:
                return sum("DEBG" in line for line in stream)

        self.n2.supvisors.change_log_level("debug")
        before = debug_lines()
        wait_until(lambda: debug_lines() > before, 30, "debug messages")
        self.n2.supvisors.change_log_level("info")


class Statistics(Case):
    def test_status(self):
        status = self.n2.supvisors.get_statistics_status()
        self.assertShape({"host_stats": bool, "process_stats": bool, "collecting_period": float}, status)
        self.assertEqual({"host_stats": True, "process_stats": False, "collecting_period": 3.0}, status)

    def test_enable_and_disable(self):
        self.assertIs(True, self.sup.enable_host_statistics(False))
        self.assertIs(True, self.sup.enable_process_statistics(True))
        status = self.sup.get_statistics_status()
        self.assertEqual((False, True), (status["host_stats"], status["process_stats"]))
        self.assertIs(True, self.sup.enable_host_statistics(True))
        self.assertIs(True, self.sup.enable_process_statistics(False))
        status = self.sup.get_statistics_status()
        self.assertEqual((True, False), (status["host_stats"], status["process_stats"]))

    def test_period(self):
        self.assertIs(True, self.sup.update_collecting_period(7.5))
        self.assertEqual(7.5, self.sup.get_statistics_status()["collecting_period"])
        self.assertEqual(3.0, self.n3.supvisors.get_statistics_status()["collecting_period"])
        self.assertIs(True, self.sup.update_collecting_period(4))
        self.assertEqual(4, self.sup.get_statistics_status()["collecting_period"])
