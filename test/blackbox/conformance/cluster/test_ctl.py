"""Commands added to the control program: output and exit codes."""

# weight: 4
from cluster_harness import HOST, ClusterCase, sample, table, wait_until

C = None


def setUpModule():
    global C
    C = sample(options={"stats_enabled": "ALL", "stats_collecting_period": "10"})


def tearDownModule():
    if C:
        C.close()


class Case(ClusterCase):
    def setUp(self):
        C.wait_operation()
        self.n1, self.n2, self.n3 = C.nodes
        self.sup = self.n1.supvisors

    def tearDown(self):
        for info in self.sup.get_all_process_info():
            if info["identifiers"]:
                self.sup.stop_process("%(application_name)s:%(process_name)s" % info)
        wait_until(lambda: self.sup.get_supvisors_state()["stopping_jobs"] == [], 20)

    def ctl(self, line, code=0, node=None):
        got, text = (node or self.n1).ctl(*line.split())
        self.assertEqual(code, got, text)
        return text

    def same(self, want, line, code=0):
        """Exact output, ends of lines apart."""
        self.assertEqual(want, "\n".join(row.rstrip() for row in self.ctl(line, code).rstrip().splitlines()))

    def usage(self, line, first):
        """Wrong arguments: exit code 2, the error, then the help of the command."""
        lines = self.ctl(line, 2).splitlines()
        self.assertEqual(first, lines[0])
        self.assertTrue(lines[1].startswith(line.split()[0]), lines)


class Status(Case):
    def test_sversion(self):
        self.same("0.19", "sversion")

    def test_master(self):
        self.same("Nick identifier: n1\nIdentifier:      %s" % self.n1.ident, "master")

    def test_strategies(self):
        self.same("Auto-fencing: False\nFailure:      CONTINUE\nConciliation: USER\nStarting:     CONFIG", "strategies")

    def test_sstate(self):
        rows = table(self.ctl("sstate"))
        self.assertEqual(
            ["Nickname", "Supvisors", "identifier", "State", "Degraded", "Discovery", "Master", "Starting", "Stopping"],
            rows[0],
        )
        self.assertEqual([["n1", self.n1.ident, "OPERATION", "False", "False", self.n1.ident, "[]", "[]"]], rows[1:])

    def test_sstate_of_instances(self):
        want = {n.nick: [n.nick, n.ident, "OPERATION", "False", "False", self.n1.ident, "False", "False"] for n in C}
        self.assertEqual([want["n2"]], table(self.ctl("sstate n2"))[1:])
        self.assertEqual([want["n2"], want["n3"]], table(self.ctl("sstate n3 " + self.n2.ident))[1:])
        self.assertEqual(list(want.values()), table(self.ctl("sstate all"))[1:])
        self.assertEqual([], table(self.ctl("sstate zz"))[1:])

    def test_instance_status(self):
        rows = table(self.ctl("instance_status"))
        self.assertEqual(
            ["Nickname", "Supvisors", "identifier", "Host", "Port", "State", "Load", "Time", "Counter", "Processes"],
            rows[0],
        )
        for row, node in zip(rows[1:], C):
            self.assertEqual([node.nick, node.ident, HOST, str(node.port), "RUNNING", "0%"], row[:6])
            self.assertRegex(row[6], r"^\d\d:\d\d:\d\d$")
            self.assertRegex(row[7], r"^\d+$")
            self.assertIn(row[8], ("ok", "error"))
        self.assertEqual(4, len(rows))

    def test_instance_status_of_some(self):
        self.assertEqual(["n2"], [r[0] for r in table(self.ctl("instance_status n2"))[1:]])
        self.assertEqual([], table(self.ctl("instance_status zz"))[1:])

    def test_columns_are_aligned(self):
        lines = self.ctl("sstate all").splitlines()
        for title, value in (("Supvisors identifier", self.n1.ident), ("State", "OPERATION"), ("Degraded", "False")):
            self.assertEqual({lines[0].index(title)}, {lines[1].index(value)})

    def test_application_info(self):
        self.same("Application  State     Major  Minor\napp          STOPPED   False  False", "application_info app")
        names = [r[0] for r in table(self.ctl("application_info"))[1:]]
        self.assertEqual(
            {"app", "badapp", "brief", "empty", "ghost", "load", "loose", "nums", "only2", "plain", "single"},
            set(names),
        )
        self.assertEqual([], table(self.ctl("application_info zz"))[1:])

    def test_application_rules(self):
        rows = table(self.ctl("application_rules app loose"))
        self.assertEqual(
            [
                "Application",
                "Managed",
                "Distribution",
                "Supervisor",
                "Start",
                "Stop",
                "Starting",
                "Starting_Failure",
                "Running_Failure",
            ],
            rows[0],
        )
        self.assertEqual(["app", "True", "ALL_INSTANCES", "['*']", "0", "3", "CONFIG", "ABORT", "CONTINUE"], rows[1])
        self.assertEqual(["loose", "False"] + ["n/a"] * 7, rows[2])
        self.same("zz: ERROR (BAD_NAME: application=zz unknown to Supvisors)", "application_rules zz", 1)

    def test_sstatus(self):
        self.sup.start_process("LOCAL", "plain")
        self.same(
            "Application  Process  State       Expected  Supervisor\n"
            "plain        plain    RUNNING     n/a       ['%s']" % self.n1.ident,
            "sstatus plain",
        )
        self.assertEqual(18, len(table(self.ctl("sstatus"))[1:]))
        self.assertEqual(["one", "three", "two"], sorted(r[1] for r in table(self.ctl("sstatus app:*"))[1:]))
        self.same("zz: ERROR (BAD_NAME: application=zz unknown to Supvisors)", "sstatus zz", 1)

    def test_sstatus_of_good_and_bad_names(self):
        text = self.ctl("sstatus zz plain", 1)
        self.assertIn("zz: ERROR", text)
        self.assertIn(["plain", "plain", "STOPPED", "n/a", "[]"], table(text))

    def test_local_status(self):
        self.sup.start_args("plain", "-x 1")
        rows = table(self.ctl("local_status plain"))
        self.assertEqual(
            ["Application", "Process", "Disabled", "State", "Start", "Now", "PID", "Extra", "args"], rows[0]
        )
        pid = str(self.sup.get_local_process_info("plain")["pid"])
        self.assertEqual(["plain", "plain", "False", "RUNNING"], rows[1][:4])
        self.assertEqual([pid, "-x", "1"], rows[1][6:])
        self.assertEqual(17, len(table(self.ctl("local_status"))[1:]))
        self.same("", "local_status zz")

    def test_process_rules(self):
        self.same(
            "Application  Process  Start  Stop   Required    WaitExit    Loading     Strategy              Supervisor\n"
            "app          one      1      1      True        False       10%         CONTINUE              ['*']",
            "process_rules app:one",
        )
        self.assertEqual(18, len(table(self.ctl("process_rules"))[1:]))
        self.same("zz: ERROR (BAD_NAME: application=zz unknown to Supvisors)", "process_rules zz", 1)

    def test_conflicts_none(self):
        self.same("", "conflicts")

    def test_stats_status(self):
        self.same(
            "Collecting Host statistics:    True\nCollecting Process statistics: True\n"
            "Collecting statistics period:  10.0",
            "stats_status",
        )

    def test_help(self):
        text = self.ctl("help")
        for name in """all_start all_start_args application_info application_rules conciliate conflicts disable
                disable_stats enable enable_stats end_sync instance_status lazy_update_numprocs local_status loglevel
                master process_rules restart_application restart_process restart_sequence sreload sshutdown sstate
                sstatus start_any_process start_any_process_args start_application start_args start_process
                start_process_args stats_period stats_status stop_application stop_process strategies sversion
                test_start_application test_start_process update_numprocs""".split():
            with self.subTest(name):
                self.assertRegex(text, r"\b%s\b" % name)

    def test_help_of_a_command(self):
        text = self.ctl("help start_application")
        self.assertIn("start_application <strategy> <appli>", text)


class Applications(Case):
    def test_start_and_stop(self):
        self.same("app started: True", "start_application CONFIG app")
        self.n1.wait_process("app:two", "RUNNING")
        self.same("app stopped: True", "stop_application app")
        self.assertEqual("STOPPED", self.n1.application("app")["statename"])

    def test_several(self):
        self.same("single started: True\napp started: True", "start_application CONFIG single app")
        self.n1.wait_process("app:two", "RUNNING")
        self.same("single stopped: True\napp stopped: True", "stop_application single app")

    def test_restart(self):
        self.same("app restarted: True", "restart_application LESS_LOADED app")
        self.n1.wait_process("app:two", "RUNNING")

    def test_faults(self):
        self.same("app: ERROR (NOT_RUNNING: failed to stop app)", "stop_application app", 1)
        self.same("empty: ERROR (ABNORMAL_TERMINATION: failed to start empty)", "start_application CONFIG empty", 1)
        self.same("badapp: ERROR (NOT_RUNNING: badapp)", "start_application CONFIG badapp", 1)

    def test_unknown_application(self):
        for line in ("start_application CONFIG zz", "stop_application zz", "restart_application CONFIG zz"):
            self.same("zz: ERROR (no such application)", line, 2)

    def test_unmanaged_application(self):
        self.same("loose: IGNORED (unmanaged. use start loose:*)", "start_application CONFIG loose")
        self.same("loose: IGNORED (unmanaged. use stop loose:*)", "stop_application loose")
        self.same("loose: IGNORED (unmanaged. use restart loose:*)", "restart_application CONFIG loose")

    def test_usage(self):
        for name in ("start_application", "restart_application"):
            self.usage(name, "ERROR: %s requires at least a strategy" % name)
            self.usage(
                name + " BAD app",
                "ERROR: unknown strategy for %s. use one of ['CONFIG', 'LESS_LOADED', "
                "'MOST_LOADED', 'LOCAL', 'LESS_LOADED_NODE', 'MOST_LOADED_NODE']" % name,
            )

    def test_prediction(self):
        rows = table(self.ctl("test_start_application CONFIG app"))
        self.assertEqual(["Application", "Process", "State", "Supervisor", "Reason"], rows[0])
        self.assertEqual(
            [["app", "one", "RUNNING", "['%s']" % self.n1.ident], ["app", "two", "RUNNING", "['%s']" % self.n2.ident]],
            rows[1:],
        )

    def test_prediction_faults(self):
        self.same('ERROR: unknown application "zz"', "test_start_application CONFIG zz", 2)
        self.usage(
            "test_start_application CONFIG",
            "ERROR: test_start_application requires one strategy and one application name",
        )


class Processes(Case):
    def test_start_and_stop(self):
        self.same("plain started: True", "start_process CONFIG plain")
        self.same("plain stopped", "stop_process plain")

    def test_several_in_the_order_of_names(self):
        self.same("loose:lo1 started: True\nplain started: True", "start_process LOCAL plain loose:lo1")
        self.same("loose:lo1 stopped\nplain stopped", "stop_process plain loose:lo1")

    def test_group(self):
        self.same("loose:* started: True", "start_process LOCAL loose:*")
        self.same("loose:* stopped", "stop_process loose:*")

    def test_restart(self):
        self.same("plain restarted: True", "restart_process CONFIG plain")
        self.assertEqual("RUNNING", self.n1.process("plain")["statename"])

    def test_arguments(self):
        self.same("plain started: True", "start_process_args LOCAL plain -a b")
        self.assertEqual("-a b", self.n1.process("plain")["extra_args"])
        self.same("app:three started: True", "start_args app:three --opt")
        self.assertEqual("--opt", self.sup.get_local_process_info("app:three")["extra_args"])

    def test_any(self):
        self.same("loose:lo2 started", "start_any_process LOCAL lo2")
        self.same("plain started", "start_any_process_args LOCAL ^plain -q")
        self.assertEqual("-q", self.n1.process("plain")["extra_args"])
        self.same('"zzz": ERROR (FAILED: no candidate process matching "zzz")', "start_any_process CONFIG zzz", 1)

    def test_everywhere(self):
        self.assertEqual(
            {"loose:lo1 started on %s: True" % n.ident for n in C},
            set(self.ctl("all_start loose:lo1").strip().splitlines()),
        )
        self.n1.wait_where("loose:lo1", ["n1", "n2", "n3"])
        self.assertEqual(
            {"loose:lo2 started on %s: True" % n.ident for n in C},
            set(self.ctl("all_start_args loose:lo2 -k").strip().splitlines()),
        )

    def test_faults(self):
        self.same("zz: ERROR (BAD_NAME: application=zz unknown to Supvisors)", "start_process CONFIG zz", 1)
        self.same("zz: ERROR (BAD_NAME: application=zz unknown to Supvisors)", "stop_process zz", 1)
        self.same("plain: ERROR (NOT_RUNNING: plain already stopped)", "stop_process plain", 1)
        self.same("zz: ERROR (BAD_NAME: application=zz unknown to Supvisors)", "start_args zz a", 1)

    def test_usage(self):
        self.usage("start_process", "ERROR: start_process requires at least a strategy")
        self.usage("start_args plain", "ERROR: start_args requires a process name and extra arguments")
        self.usage(
            "start_any_process CONFIG", "ERROR: start_any_process requires a strategy and at least a regular expression"
        )
        self.usage("all_start", "ERROR: all_start requires a process name")
        self.usage("all_start_args plain", "ERROR: all_start_args requires a process name and extra arguments")
        self.usage("restart_process", "ERROR: restart_process requires a strategy and a program name")
        self.usage("test_start_process CONFIG", "ERROR: test_start_process requires one strategy and one namespec")
        self.assertEqual(
            "ERROR: unknown strategy for start_process. use one of ['CONFIG', 'LESS_LOADED', 'MOST_LOADED', "
            "'LOCAL', 'LESS_LOADED_NODE', 'MOST_LOADED_NODE']",
            self.ctl("start_process X plain", 2).splitlines()[0],
        )

    def test_prediction(self):
        rows = table(self.ctl("test_start_process LOCAL loose:lo1"))
        self.assertEqual(
            [
                ["Application", "Process", "State", "Supervisor", "Reason"],
                ["loose", "lo1", "RUNNING", "['%s']" % self.n1.ident],
            ],
            rows,
        )
        rows = table(self.ctl("test_start_process LOCAL only2"))
        self.assertEqual(["only2", "only2", "FATAL", "[]", "No", "resource", "available"], rows[1])
