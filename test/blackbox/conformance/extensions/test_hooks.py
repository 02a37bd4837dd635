"""Hooks, stop_command, environment from files, restart_on_change, [program-default]. See docs/programs/order-and-health.md."""

import os
import time

from harness import Case, cases, run_daemon, wait_until

NOTE = 'echo "$@" >> @DIR@/notes\n'  # a command that writes down its arguments


def program(name="p", command="/bin/sleep 1000", **options):
    rows = dict(dict(command=command, startsecs=0), **options)
    return "[program:%s]\n" % name + "".join("%s=%s\n" % row for row in rows.items())


class Hooks(Case):
    def test_pre_start_comes_first_and_writes_to_the_log(self):
        d = self.daemon(
            program(
                command="@DIR@/say program",
                pre_start="@DIR@/say hook",
                directory="/usr",
                environment='A="one"',
                stdout_logfile="@DIR@/out",
            ),
            scripts={"say": 'echo "$1 $A $PWD"\nsleep 0.5\ntest $1 = hook || exec sleep 1000\n'},
        )
        d.wait_file("out", "program")
        self.assertEqual(d.read("out"), "hook one /usr\nprogram one /usr\n")

    def test_pre_start_that_fails_is_a_failed_start(self):
        d = self.daemon(
            program(command="@DIR@/note program", pre_start="@DIR@/fail", startretries=1),
            scripts={"note": NOTE, "fail": "echo hook >> @DIR@/notes\nexit 7\n"},
        )
        info = d.wait_state("p", "FATAL")
        self.assertIn("pre_start", info["spawnerr"])
        self.assertIn("7", info["spawnerr"])
        self.assertEqual(d.read("notes"), "hook\nhook\n")

    def test_post_start_when_it_is_running(self):
        d = self.daemon(program(startsecs=3, post_start="@DIR@/note after"), scripts={"note": NOTE})
        start = d.wait_state("p", ["STARTING", "RUNNING"])["start"]
        d.wait_file("notes")
        self.assertGreaterEqual(os.stat(d.path("notes")).st_mtime - start, 2.5)
        self.assertEqual(d.state("p"), "RUNNING")

    def test_pre_stop_comes_before_the_signal(self):
        d = self.daemon(
            program(command="@PY@ @HELPERS@/tracer.py @DIR@/tr p", pre_stop="@DIR@/drain"),
            scripts={"drain": 'sleep 1\necho "hook drained $(date +%s.%N) $SUPERVISOR_PID" >> @DIR@/tr\n'},
        )
        d.wait_file("tr", "start")
        pid = d.info("p")["pid"]
        d.rpc.stopProcess("p")
        rows = [line.split() for line in d.read("tr").splitlines()]
        self.assertEqual([r[1] for r in rows], ["start", "drained", "stop", "end"])
        self.assertEqual(rows[1][3:], [str(pid)])

    @cases(expected=("0.3", 0, "0 1"), unexpected=("0.3", 6, "6 0"), stopped=("1000", 0, "143 1"))
    def test_post_stop_after_every_end(self, life, status, told):
        d = self.daemon(
            program(command="@DIR@/live", autorestart="false", post_stop="@DIR@/after"),
            scripts={
                "live": ("sleep %s\nexit %d\n" % (life, status)) if life != "1000" else ">@DIR@/up\nexec sleep 1000\n",
                "after": "echo $SUPERVISOR_EXIT_STATUS $SUPERVISOR_EXPECTED >> @DIR@/notes\n",
            },
        )
        if life == "1000":
            d.wait_file("up")
            d.wait_state("p", "RUNNING")
            d.rpc.stopProcess("p")
        d.wait_file("notes", "\n")
        self.assertEqual(d.read("notes"), told + "\n")

    def test_a_hook_that_hangs_is_killed(self):
        d = self.daemon(
            program(pre_start="@DIR@/hang", hook_timeout=1, startretries=0),
            scripts={"hang": "sleep 1000 &\nsleep 1000\n"},
        )
        self.assertIn("pre_start", d.wait_state("p", "FATAL")["spawnerr"])
        wait_until(lambda: not d.children(), what="the end of the hook with its group")

    def test_names_of_ochinchina(self):
        d = self.daemon(
            program(pre_start_hook="@DIR@/note begin", pre_stop_hook="@DIR@/note end", envFiles="@DIR@/env"),
            scripts={"note": NOTE},
            files={"env": "FROM_FILE=yes\n"},
        )
        pid = d.wait_state("p", "RUNNING")["pid"]
        with open("/proc/%d/environ" % pid) as f:
            self.assertTrue("FROM_FILE=yes" in f.read().split("\0"), "envFiles was not read")
        d.rpc.stopProcess("p")
        self.assertEqual(d.read("notes"), "begin\nend\n")


class StopCommand(Case):
    def test_in_place_of_the_signal(self):
        d = self.daemon(
            program(command="@PY@ @HELPERS@/stubborn.py @DIR@/got", stop_command="@DIR@/quit", stopwaitsecs=300),
            scripts={"quit": "kill -USR1 $SUPERVISOR_PID\nsleep 0.3\nkill -9 $SUPERVISOR_PID\n"},
        )
        d.wait_file("got", "up")
        t = time.time()
        d.rpc.stopProcess("p")
        self.assertLess(time.time() - t, 30)
        self.assertEqual(d.read("got").split("\n")[1:], ["SIGUSR1", ""])
        self.assertEqual(d.state("p"), "STOPPED")


class Environment(Case):
    def probe(self, d):
        return d.probe("probe")["env"]

    def test_env_files(self):
        d = self.daemon(
            program(
                command="@PY@ @HELPERS@/probe.py @DIR@/probe",
                environment='C="own"',
                env_files="@DIR@/one.env, -@DIR@/missing, @DIR@/two.env",
            ),
            files={"one.env": '# A=comment\n\nA=1\nB="two words"\nC=file\nexport E=e=e\n', "two.env": "A='$HOME'\n"},
        )
        env = self.probe(d)
        self.assertEqual([env.get(n) for n in "ABCE"], ["$HOME", "two words", "own", "e=e"])

    def test_read_at_each_start(self):
        d = self.daemon(
            program(command="@PY@ @HELPERS@/probe.py @DIR@/probe", env_files="@DIR@/env"), files={"env": "A=old\n"}
        )
        self.assertEqual(self.probe(d).get("A"), "old")
        d.rpc.stopProcess("p")
        os.unlink(d.path("probe"))
        d.write("env", "A=new\n")
        d.rpc.startProcess("p")
        self.assertEqual(self.probe(d).get("A"), "new")

    def test_a_missing_file_is_a_failed_start(self):
        d = self.daemon(program(startretries=0, env_files="@DIR@/missing"))
        self.assertIn(d.path("missing"), d.wait_state("p", ["FATAL", "RUNNING"])["spawnerr"])

    def test_secrets_are_seen_by_the_program_alone(self):
        secret = "swordfish-4711"
        d = self.daemon(
            program(command="@PY@ @HELPERS@/probe.py @DIR@/probe", secret_env="KEY:@DIR@/key"),
            supervisord="loglevel=debug",
            files={"key": secret + "\n"},
        )
        self.assertEqual(self.probe(d).get("KEY"), secret)
        told = repr((d.rpc.getAllProcessInfo(), d.rpc.getAllConfigInfo(), d.rpc.readLog(0, 0)))
        self.assertNotIn(secret, told + d.read("daemon.out") + d.read("daemon.err"))


class Change(Case):
    def start(self, **options):
        d = self.daemon(
            program(command="@PY@ @HELPERS@/stubborn.py @DIR@/got", stopsignal="KILL", **options),
            files={"etc/a.conf": "x"},
        )
        d.wait_file("got", "up")
        time.sleep(1.2)
        return d, d.info("p")["pid"]

    @cases(written=("@DIR@/etc/a.conf", "a.conf"), new=("@DIR@/etc/*.conf", "b.conf"))
    def test_restart(self, watched, name):
        d, pid = self.start(restart_on_change=watched)
        d.write("etc/other", "x")
        time.sleep(1.5)
        self.assertEqual(d.info("p")["pid"], pid)
        d.write("etc/" + name, "y")
        wait_until(lambda: d.info("p")["pid"] not in (0, pid), what="the restart after a change")

    def test_new_binary(self):
        d = self.daemon(
            program(command="@DIR@/p", restart_when_binary_changed="true"),
            scripts={"p": "exec sleep 1000\n", "q": "# second\nexec sleep 1000\n"},
        )
        pid = d.wait_state("p", "RUNNING")["pid"]
        time.sleep(1.2)
        os.rename(d.path("q"), d.path("p"))
        wait_until(lambda: d.info("p")["pid"] not in (0, pid), what="the restart with the new binary")


class Default(Case):
    CONFIG = (
        '[program-default]\nstartsecs=0\nautostart=false\nenvironment=A="all",B="all"\n'
        "stdout_logfile=@DIR@/%(program_name)s.out\n"
        "[program:one]\ncommand=/usr/bin/env\nautorestart=false\n"
        '[program:two]\ncommand=/usr/bin/env\nautorestart=false\nautostart=true\nenvironment=B="two"\n'
    )

    def test_holds_unless_the_program_says_otherwise(self):
        d = self.daemon(self.CONFIG)
        d.wait_state("two", "EXITED")
        self.assertEqual(d.state("one"), "STOPPED")
        seen = [line for line in d.read("two.out").splitlines() if line[:2] in ("A=", "B=")]
        self.assertEqual(sorted(seen), ["A=all", "B=two"])

    def test_check_says_once_that_supervisor_passes_over_it(self):
        d = self.daemon(self.CONFIG, start=False)
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        told = [line for line in r.out.splitlines() if "program-default" in line]
        self.assertEqual([line.split()[0] for line in told], ["note:"], r)
        self.assertEqual(r.rc, 0)


class Wrong(Case):
    def test_check_names_every_place(self):
        rows = (("hook_timeout", "long"), ("secret_env", "KEY"), ("restart_on_change_signal", "NOPE"))
        d = self.daemon("".join(program("p%d" % i, **{key: value}) for i, (key, value) in enumerate(rows)), start=False)
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        text = d.read("supervisord.conf").splitlines()
        for i, (key, value) in enumerate(rows):
            line = text.index("%s=%s" % (key, value)) + 1
            with self.subTest(key=key, value=value):
                self.assertIn("error: %s:%d: [program:p%d] %s: " % (d.conf, line, i, key), r.out)
        self.assertEqual(r.rc, 2)


class Before(Case):
    """Without these options all is as with Supervisor."""

    def test_stop_is_the_signal_alone(self):
        d = self.daemon(program(command="@PY@ @HELPERS@/tracer.py @DIR@/tr p"))
        d.wait_file("tr", "start")
        d.rpc.stopProcess("p")
        self.assertEqual([line.split()[1] for line in d.read("tr").splitlines()], ["start", "stop", "end"])

    def test_an_unknown_option_is_only_warned_of(self):
        d = self.daemon(program(pre_strat="/bin/false"), start=False)
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        self.assertEqual(r.rc, 1)
        self.assertIn("pre_strat: unknown option", r.out)
