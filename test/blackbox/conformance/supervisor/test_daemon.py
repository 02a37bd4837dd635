"""Reload, groups at run time, restart, shutdown, signals, pid file."""

import os
import signal
import time
import xmlrpc.client

from harness import Case, cases, pid_alive, wait_until


def prog(name="p", **options):
    options.setdefault("command", "/bin/sleep 1000")
    options.setdefault("startsecs", 0)
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in options.items()))


def tracer(name, linger=0, **options):
    return prog(name, command="@PY@ @HELPERS@/tracer.py @DIR@/tr %s %s" % (name, linger), **options)


class Reload(Case):
    def test_added_changed_removed(self):
        d = self.daemon(prog("keep") + prog("change") + prog("gone"))
        d.configure(prog("keep") + prog("change", priority=5) + prog("new"))
        self.assertEqual(d.rpc.reloadConfig(), [[["new"], ["change"], ["gone"]]])
        # nothing has happened to the processes yet
        self.assertEqual(sorted(i["name"] for i in d.rpc.getAllProcessInfo()), ["change", "gone", "keep"])
        self.assertEqual(d.rpc.reloadConfig(), [[["new"], ["change"], ["gone"]]])

    def test_add_the_new_group(self):
        d = self.daemon(prog("a"))
        d.configure(prog("a") + prog("b"))
        self.assertFault(10, "BAD_NAME: b", d.rpc.addProcessGroup, "b")  # not reread yet
        d.rpc.reloadConfig()
        self.assertIs(d.rpc.addProcessGroup("b"), True)
        d.wait_state("b", "RUNNING")  # autostart
        self.assertEqual(d.rpc.reloadConfig(), [[[], [], []]])

    def test_remove_a_stopped_group(self):
        d = self.daemon(prog("a") + prog("b"))
        d.wait_all()
        self.assertFault(91, "STILL_RUNNING: b", d.rpc.removeProcessGroup, "b")
        d.rpc.stopProcess("b")
        self.assertIs(d.rpc.removeProcessGroup("b"), True)
        self.assertFault(10, "BAD_NAME: b", d.rpc.getProcessInfo, "b")
        row = [r for r in d.rpc.getAllConfigInfo() if r["name"] == "b"][0]
        self.assertIs(row["inuse"], False)
        self.assertIs(d.rpc.addProcessGroup("b"), True)
        self.assertEqual(d.wait_state("b", "RUNNING")["group"], "b")

    def test_changed_option_takes_effect_after_remove_and_add(self):
        d = self.daemon(prog("a"))
        d.wait_state("a", "RUNNING")
        d.configure(prog("a", environment='X="1"', command="@PY@ @HELPERS@/probe.py @DIR@/pr"))
        self.assertEqual(d.rpc.reloadConfig(), [[[], ["a"], []]])
        d.rpc.stopProcess("a")
        d.rpc.removeProcessGroup("a")
        d.rpc.addProcessGroup("a")
        self.assertEqual(d.probe("pr")["env"]["X"], "1")

    @cases(
        command=(dict(command="/bin/sleep 2000"),),
        priority=(dict(priority=1),),
        environment=(dict(environment='A="1"'),),
        stopsignal=(dict(stopsignal="INT"),),
        log=(dict(stdout_logfile="NONE"),),
        numprocs=(dict(numprocs=2, process_name="p%(process_num)d"),),
    )
    def test_what_counts_as_a_change(self, options):
        d = self.daemon(prog("p", stdout_logfile="@DIR@/o"))
        new = dict(stdout_logfile="@DIR@/o")
        new.update(options)
        d.configure(prog("p", **new))
        self.assertEqual(d.rpc.reloadConfig(), [[[], ["p"], []]])

    def test_comment_is_not_a_change(self):
        d = self.daemon(prog("p"))
        d.configure("; a comment\n" + prog("p") + "; another\n")
        self.assertEqual(d.rpc.reloadConfig(), [[[], [], []]])

    def test_bad_config_is_cant_reread_and_harmless(self):
        d = self.daemon(prog("p"))
        d.wait_state("p", "RUNNING")
        d.configure(prog("p", autorestart="sometimes"))
        e = self.assertFault(92, None, d.rpc.reloadConfig)
        self.assertTrue(
            e.faultString.startswith("CANT_REREAD: invalid 'autorestart' value 'sometimes' in section 'program:p'"),
            e.faultString,
        )
        self.assertEqual(d.state("p"), "RUNNING")
        d.configure(prog("p"))
        self.assertEqual(d.rpc.reloadConfig(), [[[], [], []]])

    def test_missing_config_is_cant_reread(self):
        d = self.daemon(prog("p"))
        os.remove(d.conf)
        self.assertFault(92, "CANT_REREAD: could not find config file " + d.conf, d.rpc.reloadConfig)


class Restart(Case):
    def check_restart(self, d, trigger):
        d.wait_state("p", "RUNNING")
        old = d.info("p")["pid"]
        trigger(d)
        wait_until(lambda: not pid_alive(old), 10, what="the old child to end")

        def back():
            try:
                return d.proxy(timeout=5).supervisor.getProcessInfo("p")["pid"] not in (0, old)
            except (OSError, xmlrpc.client.Error, Exception):
                return False

        wait_until(back, 15, what="the daemon to be back")
        d._rpc = None
        self.assertEqual(d.rpc.getPID(), d.pid)  # the same process
        self.assertEqual(d.read("supervisord.pid").strip(), str(d.pid))

    def test_restart_by_rpc(self):
        self.check_restart(self.daemon(prog("p")), lambda d: d.rpc.restart())

    def test_sighup_restarts(self):
        d = self.daemon(prog("p"))
        self.check_restart(d, lambda d: d.signal(signal.SIGHUP))
        self.assertIn("WARN received SIGHUP indicating restart request", d.read("supervisord.log"))

    def test_restart_reads_the_new_config(self):
        d = self.daemon(prog("p"))
        d.wait_state("p", "RUNNING")
        d.configure(prog("p") + prog("q"))
        self.check_restart(d, lambda d: d.rpc.restart())
        self.assertEqual([i["name"] for i in d.rpc.getAllProcessInfo()], ["p", "q"])


class Shutdown(Case):
    @cases(TERM=(signal.SIGTERM,), INT=(signal.SIGINT,), QUIT=(signal.SIGQUIT,))
    def test_signals_end_it_cleanly(self, sig):
        d = self.daemon(prog("p"))
        pid = d.wait_state("p", "RUNNING")["pid"]
        d.signal(sig)
        self.assertEqual(d.wait_exit(), 0)
        self.assertFalse(pid_alive(pid))
        self.assertEqual(d.pids(), [])
        self.assertFalse(os.path.exists(d.pidfile))
        self.assertFalse(os.path.exists(d.sock))
        log = d.read("supervisord.log")
        self.assertIn("WARN received %s indicating exit request" % sig.name, log)
        self.assertIn("INFO waiting for p to die", log)

    def test_shutdown_by_rpc(self):
        d = self.daemon(prog("p"))
        d.wait_state("p", "RUNNING")
        self.assertIs(d.rpc.shutdown(), True)
        self.assertEqual(d.wait_exit(), 0)
        self.assertEqual(d.pids(), [])

    def test_stops_in_reverse_priority_order(self):
        d = self.daemon(
            tracer("one", 0.3, priority=1) + tracer("two", 0.3, priority=2) + tracer("three", 0.3, priority=3)
        )
        for n in ("one", "two", "three"):
            d.wait_file("tr", n + " start")
        d.rpc.shutdown()
        d.wait_exit()
        order = [tuple(line.split()[:2]) for line in d.read("tr").splitlines() if "start" not in line]
        self.assertEqual(
            order,
            [("three", "stop"), ("three", "end"), ("two", "stop"), ("two", "end"), ("one", "stop"), ("one", "end")],
        )

    def test_waits_for_a_slow_child(self):
        d = self.daemon(tracer("p", 2))
        d.wait_file("tr", "start")
        t = time.time()
        d.signal(signal.SIGTERM)
        self.assertEqual(d.wait_exit(), 0)
        self.assertGreater(time.time() - t, 1.8)
        self.assertIn("end", d.read("tr"))

    def test_kills_a_stubborn_child(self):
        d = self.daemon(prog("p", command="@PY@ @HELPERS@/stubborn.py @DIR@/up", stopwaitsecs=1))
        d.wait_file("up", "up")
        d.signal(signal.SIGTERM)
        self.assertEqual(d.wait_exit(), 0)
        self.assertEqual(d.pids(), [])

    def test_nothing_is_restarted_during_shutdown(self):
        d = self.daemon(
            prog("flap", command="@DIR@/f", autorestart="true", priority=1) + tracer("slow", 2, priority=2),
            scripts={"f": "echo x >> @DIR@/n; sleep 0.2\n"},
        )
        d.wait_file("tr", "start")
        d.wait_file("n", "x")
        d.signal(signal.SIGTERM)
        time.sleep(0.7)
        n = len(d.read("n"))
        time.sleep(0.8)
        self.assertEqual(len(d.read("n")), n)
        d.wait_exit()

    def test_sighup_is_ignored_during_shutdown(self):
        d = self.daemon(tracer("p", 2))
        d.wait_file("tr", "start")
        d.signal(signal.SIGTERM)
        d.wait_file("tr", "stop")
        d.signal(signal.SIGHUP)
        self.assertEqual(d.wait_exit(), 0)


class Misc(Case):
    def test_pidfile(self):
        d = self.daemon()
        wait_until(lambda: d.read("supervisord.pid") == "%d\n" % d.pid, what="pid file")

    def test_children_killed_from_outside_are_reaped(self):
        d = self.daemon(prog("p", autorestart="false"))
        pid = d.wait_state("p", "RUNNING")["pid"]
        os.kill(pid, signal.SIGKILL)
        d.wait_state("p", "EXITED")
        self.assertFalse(os.path.exists("/proc/%d" % pid))  # no zombie either

    def test_sigchld_to_the_daemon_is_harmless(self):
        d = self.daemon(prog("p"))
        d.wait_state("p", "RUNNING")
        for _ in range(5):
            d.signal(signal.SIGCHLD)
        self.assertEqual(d.state("p"), "RUNNING")

    def test_state_during_normal_life(self):
        d = self.daemon()
        self.assertEqual(d.rpc.getState(), {"statecode": 1, "statename": "RUNNING"})

    def test_removed_group_and_its_log_methods(self):
        d = self.daemon(prog("p", autostart="false"))
        d.rpc.removeProcessGroup("p")
        self.assertFault(10, "BAD_NAME: p", d.rpc.readProcessStdoutLog, "p", 0, 0)
        self.assertFault(10, "BAD_NAME: p", d.rpc.startProcess, "p")
        self.assertFault(10, "BAD_NAME: p", d.rpc.removeProcessGroup, "p")
