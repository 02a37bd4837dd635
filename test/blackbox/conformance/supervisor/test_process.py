"""Life cycle of processes: states, timings, restarts, signals, child setup."""

import os
import re
import signal
import time

from harness import STATES, Case, SharedCase, cases, pid_alive, wait_until

TOO_QUICKLY = "Exited too quickly (process log may have details)"


def prog(name="p", **options):
    options.setdefault("command", "/bin/sleep 1000")
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in options.items()))


class Start(Case):
    def test_starting_then_running_after_startsecs(self):
        d = self.daemon(prog(startsecs=2))
        info = d.wait_state("p", "STARTING")
        self.assertEqual((info["state"], info["description"]), (10, ""))
        self.assertTrue(pid_alive(info["pid"]))
        d.wait_state("p", "RUNNING")
        self.assertGreaterEqual(time.time() - info["start"], 1.9)

    def test_startsecs_zero_is_running_at_once(self):
        d = self.daemon(prog(startsecs=0, autostart="false"))
        d.rpc.startProcess("p", False)
        self.assertEqual(d.state("p"), "RUNNING")

    def test_startsecs_zero_short_program_is_exited_not_backoff(self):
        d = self.daemon(prog(command="/bin/true", startsecs=0, autorestart="false"))
        info = d.wait_state("p", "EXITED")
        self.assertEqual((info["exitstatus"], info["spawnerr"], info["pid"]), (0, "", 0))

    def test_autostart_false_stays_stopped(self):
        d = self.daemon(prog(autostart="false") + prog("q", startsecs=0))
        d.wait_state("q", "RUNNING")
        time.sleep(1.2)
        self.assertEqual(d.info("p")["description"], "Not started")

    def test_backoff_then_fatal(self):
        d = self.daemon(prog(command="/bin/false", startretries=1))
        info = d.wait_state("p", "BACKOFF")
        self.assertEqual(
            (info["state"], info["pid"], info["spawnerr"], info["description"]), (30, 0, TOO_QUICKLY, TOO_QUICKLY)
        )
        info = d.wait_state("p", "FATAL")
        self.assertEqual(
            (info["state"], info["pid"], info["spawnerr"], info["description"]), (200, 0, TOO_QUICKLY, TOO_QUICKLY)
        )
        self.assertEqual(info["exitstatus"], 0)

    @cases(none=(0, 1), one=(1, 2), two=(2, 3))
    def test_startretries_counts_attempts(self, retries, attempts):
        d = self.daemon(prog(command="@DIR@/p", startretries=retries), scripts={"p": "echo x >> @DIR@/count; exit 1\n"})
        d.wait_state("p", "FATAL", 20)
        self.assertEqual(d.read("count"), "x\n" * attempts)

    def test_backoff_delay_grows_by_a_second_each_time(self):
        d = self.daemon(prog(command="@DIR@/p", startretries=2), scripts={"p": "date +%s.%N >> @DIR@/times; exit 1\n"})
        d.wait_state("p", "FATAL", 20)
        t = [float(x) for x in d.read("times").split()]
        self.assertEqual(len(t), 3)
        self.assertBetween(0.9, t[1] - t[0], 3.5)
        self.assertBetween(1.9, t[2] - t[1], 4.5)

    def test_exit_zero_before_startsecs_is_backoff_too(self):
        d = self.daemon(prog(command="/bin/true", startretries=0))
        self.assertEqual(d.wait_state("p", "FATAL")["spawnerr"], TOO_QUICKLY)

    def test_missing_command_goes_to_fatal(self):
        d = self.daemon(prog(command="/no/such/file -x", startretries=0))
        info = d.wait_state("p", "FATAL")
        self.assertEqual(info["description"], "can't find command '/no/such/file'")

    def test_missing_command_without_slash(self):
        d = self.daemon(prog(command="no-such-command-here", startretries=0))
        self.assertEqual(d.wait_state("p", "FATAL")["spawnerr"], "can't find command 'no-such-command-here'")

    def test_not_executable(self):
        d = self.daemon(prog(command="@DIR@/f", startretries=0), files={"f": "x"})
        self.assertEqual(d.wait_state("p", "FATAL")["spawnerr"], "command at '%s' is not executable" % d.path("f"))

    def test_command_is_searched_in_path(self):
        d = self.daemon(prog(command="sleep 77", startsecs=0))
        pid = d.wait_state("p", "RUNNING")["pid"]
        wait_until(lambda: open("/proc/%d/cmdline" % pid).read() == "sleep\x0077\x00", what="exec")

    def test_wrong_interpreter_fails(self):
        d = self.daemon(
            prog(command="@DIR@/f", startretries=0, redirect_stderr="true", stdout_logfile="@DIR@/out"),
            scripts={"f": "#!/no/such/interpreter\n"},
        )
        d.wait_state("p", "FATAL")
        self.assertTrue(d.read("out").startswith("supervisor: couldn't exec"), d.read("out"))

    def test_start_after_fatal(self):
        d = self.daemon(
            prog(command="@DIR@/p", startretries=0), scripts={"p": "test -e @DIR@/ok || exit 1; exec sleep 1000\n"}
        )
        d.wait_state("p", "FATAL")
        d.write("ok", "")
        self.assertIs(d.rpc.startProcess("p"), True)
        info = d.info("p")
        self.assertEqual((info["statename"], info["spawnerr"]), ("RUNNING", ""))

    def test_stop_in_backoff(self):
        d = self.daemon(prog(command="/bin/false", startretries=20))
        d.wait_state("p", "BACKOFF")
        time.sleep(2.5)  # let the delay grow so that it is in BACKOFF for sure
        d.wait_state("p", "BACKOFF")
        self.assertIs(d.rpc.stopProcess("p"), True)
        self.assertEqual(d.state("p"), "STOPPED")


class Exit(Case):
    SLEEPY = "sleep 0.5; exit %s\n"

    def run_exit(self, code, **options):
        options.setdefault("startsecs", 0)
        return self.daemon(
            prog(command="@DIR@/p", **options), scripts={"p": "echo x >> @DIR@/count; sleep 0.4; exit %s\n" % code}
        )

    @cases(
        expected=(0, {}, ""),
        unexpected=(3, {}, "Bad exit code 3"),
        listed=(3, {"exitcodes": "0,3"}, ""),
        zero_not_listed=(0, {"exitcodes": "2"}, "Bad exit code 0"),
    )
    def test_exit_status_and_spawnerr(self, code, options, spawnerr):
        d = self.run_exit(code, autorestart="false", **options)
        info = d.wait_state("p", "EXITED")
        self.assertEqual((info["state"], info["exitstatus"], info["spawnerr"], info["pid"]), (100, code, spawnerr, 0))
        self.assertRegex(info["description"], r"^[A-Z][a-z]{2} \d\d \d\d:\d\d [AP]M$")
        self.assertGreaterEqual(info["stop"], info["start"])

    def test_exit_description_is_local_time_of_the_stop(self):
        d = self.run_exit(0, autorestart="false")
        info = d.wait_state("p", "EXITED")
        self.assertEqual(info["description"], time.strftime("%b %d %I:%M %p", time.localtime(info["stop"])))

    @cases(
        always_0=("true", 0, True),
        always_1=("true", 1, True),
        unexpected_0=("unexpected", 0, False),
        unexpected_1=("unexpected", 1, True),
        never_1=("false", 1, False),
    )
    def test_autorestart(self, mode, code, restarts):
        d = self.run_exit(code, autorestart=mode)
        if restarts:
            wait_until(lambda: d.read("count").count("x") >= 2, 10, what="a second run")
        else:
            d.wait_state("p", "EXITED")
            time.sleep(1.5)
            self.assertEqual(d.read("count"), "x\n")

    def test_autorestart_default_is_unexpected(self):
        d = self.run_exit(0)
        d.wait_state("p", "EXITED")
        time.sleep(1.2)
        self.assertEqual(d.read("count"), "x\n")

    def test_death_by_signal_is_unexpected(self):
        d = self.daemon(prog(startsecs=0, autorestart="false"))
        pid = d.wait_state("p", "RUNNING")["pid"]
        os.kill(pid, signal.SIGKILL)
        info = d.wait_state("p", "EXITED")
        self.assertEqual((info["exitstatus"], info["spawnerr"]), (-1, "Bad exit code -1"))

    def test_killed_program_is_restarted(self):
        d = self.daemon(prog(startsecs=0))
        pid = d.wait_state("p", "RUNNING")["pid"]
        os.kill(pid, signal.SIGKILL)
        wait_until(lambda: d.info("p")["pid"] not in (0, pid), what="restart")
        self.assertEqual(d.wait_state("p", "RUNNING")["exitstatus"], 0)

    def test_main_log_of_an_exit(self):
        d = self.run_exit(3, autorestart="false")
        d.wait_log("exited: p (exit status 3; not expected)")
        self.assertRegex(d.read("supervisord.log"), r"INFO spawned: 'p' with pid \d+")

    def test_main_log_success(self):
        d = self.daemon(prog(startsecs=1))
        d.wait_log("success: p entered RUNNING state, process has stayed up for > than 1 seconds (startsecs)")

    def test_main_log_gave_up(self):
        d = self.daemon(prog(command="/bin/false", startretries=0))
        d.wait_log("gave up: p entered FATAL state, too many start retries too quickly")
        self.assertIn("exited: p (exit status 1; not expected)", d.read("supervisord.log"))


class Stop(Case):
    def test_stop_is_sigterm_and_not_restarted(self):
        d = self.daemon(prog(startsecs=0, autorestart="true"))
        pid = d.wait_state("p", "RUNNING")["pid"]
        self.assertIs(d.rpc.stopProcess("p"), True)
        info = d.info("p")
        self.assertEqual((info["statename"], info["state"], info["pid"], info["exitstatus"]), ("STOPPED", 0, 0, -1))
        self.assertFalse(pid_alive(pid))
        self.assertIn("stopped: p (terminated by SIGTERM)", d.read("supervisord.log"))
        time.sleep(1.2)
        self.assertEqual(d.state("p"), "STOPPED")
        self.assertRegex(info["description"], r"^[A-Z][a-z]{2} \d\d \d\d:\d\d [AP]M$")

    @cases(HUP=("HUP",), INT=("int",), USR1=("SIGUSR1",), number=("3",))
    def test_stopsignal(self, sig):
        d = self.daemon(
            prog(command="@DIR@/p", startsecs=0, stopsignal=sig),
            scripts={
                "p": "\n".join(
                    "trap 'echo %s > @DIR@/got; exit 0' %s" % (s, s) for s in ("HUP", "INT", "QUIT", "TERM", "USR1")
                )
                + "\n> @DIR@/up\nwhile :; do sleep 0.1; done\n"
            },
        )
        d.wait_file("up")
        d.rpc.stopProcess("p")
        want = {"3": "QUIT"}.get(sig, sig.upper().replace("SIG", ""))
        self.assertEqual(d.read("got").strip(), want)
        self.assertEqual(d.info("p")["exitstatus"], 0)

    def test_stopwaitsecs_then_sigkill(self):
        d = self.daemon(prog(command="@PY@ @HELPERS@/stubborn.py @DIR@/up", startsecs=0, stopwaitsecs=2))
        d.wait_file("up", "up")
        t = time.time()
        self.assertIs(d.rpc.stopProcess("p"), True)
        self.assertBetween(1.8, time.time() - t, 6)
        self.assertIn("SIGTERM", d.read("up"))
        log = d.read("supervisord.log")
        self.assertRegex(log, r"WARN killing 'p' \(\d+\) with SIGKILL")
        self.assertIn("stopped: p (terminated by SIGKILL)", log)

    def test_stopping_state_while_waiting(self):
        d = self.daemon(prog(command="@PY@ @HELPERS@/stubborn.py @DIR@/up", startsecs=0, stopwaitsecs=3))
        d.wait_file("up", "up")
        d.rpc.stopProcess("p", False)
        info = d.info("p")
        self.assertEqual((info["state"], info["statename"], info["description"]), (40, "STOPPING", ""))
        self.assertNotEqual(info["pid"], 0)

    def test_without_stopasgroup_the_grandchild_lives(self):
        d = self.daemon(prog(command="@PY@ @HELPERS@/family.py @DIR@/pids", startsecs=0))
        d.wait_file("pids")
        parent, child = map(int, d.read("pids").split())
        d.rpc.stopProcess("p")
        self.assertFalse(pid_alive(parent))
        self.assertTrue(pid_alive(child))

    def test_stopasgroup(self):
        d = self.daemon(prog(command="@PY@ @HELPERS@/family.py @DIR@/pids", startsecs=0, stopasgroup="true"))
        d.wait_file("pids")
        pids = list(map(int, d.read("pids").split()))
        d.rpc.stopProcess("p")
        wait_until(lambda: not any(map(pid_alive, pids)), 5, what="the family to end")

    def test_killasgroup(self):
        d = self.daemon(
            prog(
                command="@PY@ @HELPERS@/family.py @DIR@/pids stubborn", startsecs=0, killasgroup="true", stopwaitsecs=1
            )
        )
        d.wait_file("pids")
        pids = list(map(int, d.read("pids").split()))
        d.rpc.stopProcess("p")
        wait_until(lambda: not any(map(pid_alive, pids)), 5, what="the family to end")

    def test_signal_process_does_not_change_state(self):
        d = self.daemon(prog(command="@PY@ @HELPERS@/stubborn.py @DIR@/up", startsecs=0, stopwaitsecs=1))
        d.wait_file("up", "up")
        d.rpc.signalProcess("p", "USR1")
        d.wait_file("up", "SIGUSR1")
        self.assertEqual(d.state("p"), "RUNNING")


class Child(Case):
    """What a child process sees."""

    def probe(self, supervisord="", env=None, preexec=None, **options):
        d = self.daemon(
            prog(command='@PY@ @HELPERS@/probe.py @DIR@/probe a "b c"', startsecs=0, **options),
            supervisord=supervisord,
            env=env,
        )
        return d, d.probe("probe")

    def test_basic_facts(self):
        d, p = self.probe()
        self.assertEqual(p["argv"], ["a", "b c"])
        self.assertEqual(p["ppid"], d.pid)
        self.assertEqual(p["pid"], d.info("p")["pid"])
        self.assertEqual(p["pgid"], p["pid"])  # its own process group
        self.assertEqual(p["cwd"], d.dir)
        env = p["env"]
        self.assertEqual(
            (
                env["SUPERVISOR_ENABLED"],
                env["SUPERVISOR_PROCESS_NAME"],
                env["SUPERVISOR_GROUP_NAME"],
                env["SUPERVISOR_SERVER_URL"],
            ),
            ("1", "p", "p", "unix://" + d.sock),
        )

    def test_only_three_file_descriptors(self):
        d, p = self.probe()
        fds = {f: t for f, t in p["fds"]}
        self.assertEqual(sorted(f for f in fds if f < 3), [0, 1, 2])
        # listing the directory itself may need one descriptor; nothing else is inherited
        self.assertEqual([t for f, t in fds.items() if f > 2 and "/fd" not in t], [])
        self.assertTrue(all(fds[f].startswith(("pipe:", "socket:")) for f in (0, 1, 2)), fds)

    def test_environment_is_added_to_the_daemons(self):
        d, p = self.probe(environment='A="1",B=two', env={"FROM_OUTSIDE": "yes"})
        self.assertEqual((p["env"]["A"], p["env"]["B"], p["env"]["FROM_OUTSIDE"]), ("1", "two", "yes"))

    def test_supervisord_environment_reaches_children_and_program_wins(self):
        d, p = self.probe(supervisord='environment=X="sup",Y="sup"', environment='Y="prog"')
        self.assertEqual((p["env"]["X"], p["env"]["Y"]), ("sup", "prog"))

    def test_directory(self):
        d, p = self.probe(directory="/usr")
        self.assertEqual(p["cwd"], "/usr")

    def test_directory_missing(self):
        d = self.daemon(prog(directory="/no/such/dir", startretries=0, stderr_logfile="@DIR@/err"))
        d.wait_state("p", "FATAL")
        self.assertIn("supervisor: couldn't chdir to /no/such/dir: ENOENT", d.read("err"))

    def test_umask(self):
        d, p = self.probe(umask="027")
        self.assertEqual(p["umask"], 0o27)

    def test_user_by_name(self):
        if os.getuid():
            self.skipTest("needs root")
        d = self.daemon(prog(command="/bin/sleep 1000", user="nobody", startsecs=0))
        pid = d.wait_state("p", "RUNNING")["pid"]
        import pwd

        nobody = pwd.getpwnam("nobody")

        def ids():
            text = open("/proc/%d/status" % pid).read()
            return re.search(r"Uid:\s+(\d+)", text).group(1) == str(nobody.pw_uid) and re.search(
                r"Gid:\s+(\d+)", text
            ).group(1) == str(nobody.pw_gid)

        wait_until(ids, what="uid of the child")

    def test_redirect_stderr(self):
        d = self.daemon(
            prog(
                command="@DIR@/p", redirect_stderr="true", stdout_logfile="@DIR@/out", startsecs=0, autorestart="false"
            ),
            scripts={"p": "echo one; echo two >&2\n"},
        )
        d.wait_file("out", "two")
        self.assertEqual(d.read("out"), "one\ntwo\n")
        self.assertEqual(d.info("p")["stderr_logfile"], "")

    def test_stdin_is_an_open_pipe(self):
        d = self.daemon(prog(command="/bin/cat", startsecs=0))
        pid = d.wait_state("p", "RUNNING")["pid"]
        time.sleep(0.5)
        self.assertEqual(d.info("p")["pid"], pid)  # no end of file on stdin


class Groups(Case):
    def test_numprocs_names(self):
        d = self.daemon(prog(numprocs=3, process_name="%(program_name)s-%(process_num)02d", startsecs=0))
        d.wait_all()
        self.assertEqual(
            [(i["group"], i["name"]) for i in d.rpc.getAllProcessInfo()], [("p", "p-00"), ("p", "p-01"), ("p", "p-02")]
        )

    def test_numprocs_start(self):
        d = self.daemon(prog(numprocs=2, numprocs_start=5, process_name="w%(process_num)d"))
        self.assertEqual([i["name"] for i in d.rpc.getAllProcessInfo()], ["w5", "w6"])

    def test_process_num_in_command_and_environment(self):
        d = self.daemon(
            prog(
                command="@PY@ @HELPERS@/probe.py @DIR@/probe%(process_num)d %(process_num)03d %(numprocs)d",
                numprocs=2,
                process_name="x%(process_num)d",
                startsecs=0,
                environment='N="%(process_num)d",G="%(group_name)s"',
            )
        )
        for i in (0, 1):
            p = d.probe("probe%d" % i)
            self.assertEqual(p["argv"], ["00%d" % i, "2"])
            self.assertEqual((p["env"]["N"], p["env"]["G"]), (str(i), "p"))

    def test_start_order_is_by_priority(self):
        text = "".join(
            prog(n, command="@PY@ @HELPERS@/tracer.py @DIR@/tr %s" % n, priority=pr, startsecs=0)
            for n, pr in (("late", 30), ("early", 10), ("mid", 20))
        )
        d = self.daemon(text)
        d.wait_all()
        pids = [d.info(n)["pid"] for n in ("early", "mid", "late")]
        log = d.wait_log("spawned: 'late'")
        order = re.findall(r"spawned: '(\w+)'", log)
        self.assertEqual(order, ["early", "mid", "late"])
        self.assertEqual(len(set(pids)), 3)

    def test_group_section_hides_single_groups(self):
        d = self.daemon(
            "[group:g]\nprograms=a,b\n" + prog("a", startsecs=0) + prog("b", startsecs=0) + prog("c", startsecs=0)
        )
        self.assertEqual(
            [(i["group"], i["name"]) for i in d.rpc.getAllProcessInfo()], [("c", "c"), ("g", "a"), ("g", "b")]
        )


class States(SharedCase):
    CONFIG = (
        prog("run", startsecs=0)
        + prog("stop", autostart="false")
        + prog("exit", command="/bin/true", startsecs=0, autorestart="false")
        + prog("fatal", command="/bin/false", startretries=0)
    )

    def test_codes_match_names(self):
        self.d.wait_state("exit", "EXITED")
        self.d.wait_state("fatal", "FATAL")
        for i in self.rpc.getAllProcessInfo():
            self.assertEqual(STATES[i["statename"]], i["state"])

    def test_uptime_counts(self):
        info = self.d.wait_state("run", "RUNNING")
        time.sleep(1.1)
        info = self.rpc.getProcessInfo("run")
        m = re.match(r"pid (\d+), uptime (\d):(\d\d):(\d\d)$", info["description"])
        self.assertTrue(m, info)
        self.assertEqual(int(m.group(4)), info["now"] - info["start"])
