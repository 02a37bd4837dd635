"""Dependencies: depends_on, restart_with, the order of starts and stops. See docs/programs/order-and-health.md."""

import os
import re
import signal
import time

from harness import Case, cases, pid_alive, run_daemon, wait_until
from waiting import eventually


def program(name, command="", **options):
    """A tracer that notes its start, the stop signal and its end in the file tr, unless a command is given."""
    rows = dict(command=command or "@PY@ @HELPERS@/tracer.py @DIR@/tr " + name, startsecs=0)
    rows.update(options)
    return "[program:%s]\n" % name + "".join("%s=%s\n" % row for row in rows.items())


MANUAL = dict(autostart="false")
# runs when the file NAME.ok is there, else it ends at once with status 9
SHAKY = "test -e @DIR@/$1.ok || exit 9\nexec sleep 1000\n"


class OrderCase(Case):
    def story(self, d):
        """What the log of the daemon tells, in order: 'spawned x', 'success x' (it is RUNNING), 'stopped x'."""
        return ["%s %s" % m for m in re.findall(r"(spawned|success|stopped): '?(\w+)", d.read("supervisord.log"))]

    def trace(self, d):
        """{(name, 'start' | 'stop' | 'end'): last time}, as the processes have noted it"""
        return {(n, what): float(t) for n, what, t in map(str.split, d.read("tr").splitlines())}

    def holds(self, d, name, *words, seconds=1.2):
        """The process waits, STARTING without a pid, and its description has the words."""
        wait_until(lambda: d.state(name) in ("STARTING", "RUNNING"), what="the start of " + name)
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            info = d.info(name)
            self.assertEqual((info["statename"], info["pid"]), ("STARTING", 0), "must wait: %r" % info)
            time.sleep(0.1)
        for word in ("waiting for ",) + words:
            eventually(lambda: self.assertIn(word, d.info(name)["description"]))

    def before(self, trace, *steps):
        """The steps, 'name what', came in this order."""
        keys = [tuple(s.split()) for s in steps]
        self.assertLessEqual(set(keys), set(trace))
        self.assertEqual(keys, sorted(keys, key=trace.get))


class Start(OrderCase):
    def test_waits_until_it_is_running(self):
        d = self.daemon(program("web", depends_on="db", priority=1) + program("db", startsecs=6, priority=900))
        self.holds(d, "web", "db (STARTING)")
        d.wait_all()
        eventually(lambda: self.assertEqual(self.story(d), ["spawned db", "success db", "spawned web", "success web"]))

    def test_layers_start_together(self):
        d = self.daemon(
            program("top", depends_on="left, right")
            + program("left", depends_on="base")
            + program("right", depends_on="base")
            + program("base", startsecs=1)
            + program("free")
        )
        d.wait_all()
        d.wait_log("success: top")
        when = {step: i for i, step in enumerate(self.story(d))}
        for side in ("left", "right"):
            steps = ["success base", "spawned " + side, "success " + side, "spawned top"]
            self.assertEqual(steps, sorted(steps, key=when.get))
        self.assertLess(when["success free"], when["success base"])  # nobody waits for what is not his

    @cases(program=("db", "shop:db1"), group=("shop:*", "shop:cache"))
    def test_names(self, wanted, missing):
        d = self.daemon(
            "[group:shop]\nprograms=db,cache\n"
            + program("web", depends_on=wanted)
            + program(
                "db",
                numprocs=2,
                process_name="db%(process_num)d",
                command="@DIR@/shaky db%(process_num)d",
                startretries=99,
                startsecs=1,
            )
            + program("cache", command="@DIR@/shaky cache", startretries=99, startsecs=1),
            scripts={"shaky": SHAKY},
            files={n + ".ok": "" for n in ("db0", "db1", "cache") if "shop:" + n != missing},
        )
        self.holds(d, "web", missing.split(":")[1], seconds=2.5)
        d.write(missing.split(":")[1] + ".ok", "")
        d.wait_state("web", "RUNNING")

    def test_starts_what_it_needs_and_no_more(self):
        d = self.daemon(
            program("web", depends_on="db", **MANUAL)
            + program("db", depends_on="disk", **MANUAL)
            + program("disk", **MANUAL)
            + program("other", **MANUAL)
        )
        self.assertIs(d.rpc.startProcess("web"), True)
        self.assertEqual(
            [d.state(n) for n in ("disk", "db", "web", "other")], ["RUNNING", "RUNNING", "RUNNING", "STOPPED"]
        )
        d.wait_log("success: web")
        self.assertEqual([s for s in self.story(d) if "spawned" in s], ["spawned disk", "spawned db", "spawned web"])


class Exited(OrderCase):
    JOB = dict(autorestart="false", command="@DIR@/job")

    def test_waits_for_the_end_of_a_job_and_runs_it_once(self):
        d = self.daemon(
            program("web", depends_on="migrate(exited)") + program("migrate", exitcodes="0,4", **self.JOB),
            scripts={"job": "echo x >> @DIR@/count\nwhile ! test -e @DIR@/go; do sleep 0.1; done\nexit 4\n"},
        )
        self.holds(d, "web", "migrate")
        d.write("go", "")
        d.wait_state("web", "RUNNING")
        self.assertEqual(d.state("migrate"), "EXITED")
        d.rpc.stopProcess("web")
        d.rpc.startProcess("web")
        self.assertEqual(d.read("count"), "x\n")


class Trouble(OrderCase):
    TWO = program("web", depends_on="db", **MANUAL) + program(
        "db", command="@DIR@/shaky db", startsecs=3, startretries=0, **MANUAL
    )

    def daemon_(self, **kw):
        return self.daemon(self.TWO, scripts={"shaky": SHAKY}, **kw)

    def test_fatal_is_told_and_the_wish_stands(self):
        d = self.daemon_()
        self.assertIn("db", self.assertFault(40, None, d.rpc.startProcess, "web").faultString)
        self.holds(d, "web", "db (FATAL)")
        d.rpc.stopProcess("web")
        r = d.ctl("start", "web")
        self.assertEqual((r.rc, r.out), (7, "web: ERROR (abnormal termination)\n"))
        d.write("db.ok", "")
        d.rpc.startProcess("db")
        d.wait_state("web", "RUNNING")

    def test_stop_ends_the_wait(self):
        d = self.daemon_()
        d.rpc.startProcess("web", False)
        self.holds(d, "web", "db")
        self.assertFault(60, None, d.rpc.startProcess, "web")  # ALREADY_STARTED
        self.assertEqual(d.ctl("stop", "web").out, "web: stopped\n")
        self.assertEqual(d.state("web"), "STOPPED")
        d.write("db.ok", "")
        d.rpc.startProcess("db")
        time.sleep(1.2)
        self.assertEqual(d.state("web"), "STOPPED")

    def test_an_automatic_restart_only_waits(self):
        d = self.daemon(program("web", depends_on="db") + program("db"))
        d.wait_all()
        d.rpc.stopProcess("db")
        time.sleep(0.5)
        self.assertEqual(d.state("web"), "RUNNING")  # depends_on is about starts
        old = d.info("web")["pid"]
        os.kill(old, signal.SIGKILL)
        wait_until(lambda: d.info("web")["pid"] != old, what="the end of web")
        self.holds(d, "web", "db (STOPPED)")
        self.assertEqual(d.state("db"), "STOPPED")
        d.rpc.startProcess("db")
        d.wait_state("web", "RUNNING")

    def test_removed_while_it_waits(self):
        d = self.daemon(program("web", depends_on="db") + program("db", startsecs=600))
        self.holds(d, "web", "db")
        d.configure(program("db", startsecs=600))
        r = d.ctl("update")
        self.assertEqual(r.rc, 0, r)
        self.assertIn("web: removed process group\n", r.out)
        self.assertEqual([i["name"] for i in d.rpc.getAllProcessInfo()], ["db"])

    def test_shutdown_while_it_waits(self):
        d = self.daemon(program("web", depends_on="db") + program("db", startsecs=600))
        self.holds(d, "web", "db")
        d.rpc.shutdown()
        self.assertEqual(d.wait_exit(), 0)
        self.assertNotIn("web start", d.read("tr"))


class Stop(OrderCase):
    # by priority alone, base would be the first to be stopped
    TREE = (
        program("base", "@PY@ @HELPERS@/tracer.py @DIR@/tr base", priority=900)
        + program("left", "@PY@ @HELPERS@/tracer.py @DIR@/tr left 3", priority=5, depends_on="base")
        + program("right", "@PY@ @HELPERS@/tracer.py @DIR@/tr right 3", priority=1, depends_on="base")
    )

    @cases(all=("stop all",), shutdown=("shutdown",))
    def test_dependents_go_first_each_layer_at_once(self, command):
        d = self.daemon(self.TREE)
        d.wait_all()
        wait_until(lambda: d.read("tr").count("start") == 3, what="three starts")
        d.ctl(*command.split())
        d.wait_file("tr", "base end")
        t = self.trace(d)
        for one, other in (("left", "right"), ("right", "left")):
            self.before(t, one + " stop", other + " end", "base stop")


class With(OrderCase):
    TWO = program("web", "@PY@ @HELPERS@/tracer.py @DIR@/tr web 1", restart_with="db") + program("db", startsecs=1)

    def test_restart_takes_it_along(self):
        d = self.daemon(self.TWO)
        d.wait_all()
        wait_until(lambda: d.read("tr").count("start") == 2, what="two starts")
        d.ctl("restart", "db")
        again = ["spawned db", "success db", "spawned web", "success web"]
        wait_until(lambda: self.story(d).count("success web") == 2, what="web to be started again")
        self.assertEqual(self.story(d), again + ["stopped web", "stopped db"] + again)
        self.before(self.trace(d), "web end", "db stop")

    def test_a_crash_counts(self):
        d = self.daemon(self.TWO)
        d.wait_all()
        old = d.info("web")["pid"]
        os.kill(d.info("db")["pid"], signal.SIGKILL)
        wait_until(lambda: d.info("web")["pid"] not in (0, old), what="web to be started again")
        self.assertFalse(pid_alive(old))


class Wrong(Case):
    def test_check_names_every_place(self):
        rows = (
            ("depends_on", "nope"),
            ("depends_on", "nope:*"),
            ("depends_on", "p2"),
            ("depends_on", "p0(finished)"),
            ("restart_with", "p0:nope"),
        )
        d = self.daemon("".join(program("p%d" % i, **{key: value}) for i, (key, value) in enumerate(rows)), start=False)
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        text = d.read("supervisord.conf").splitlines()
        for i, (key, value) in enumerate(rows):
            line = text.index("%s=%s" % (key, value)) + 1
            with self.subTest(key=key, value=value):
                self.assertIn("error: %s:%d: [program:p%d] %s: " % (d.conf, line, i, key), r.out)
        self.assertEqual(r.rc, 2)

    def test_a_job_that_may_end_too_quickly_is_warned_of(self):
        d = self.daemon(program("web", depends_on="migrate(exited)") + program("migrate", startsecs=1), start=False)
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        line = d.read("supervisord.conf").splitlines().index("depends_on=migrate(exited)") + 1
        self.assertRegex(r.out, r"(?m)^warning: \S+:%d: \[program:web\] depends_on: .*startsecs" % line)
        self.assertEqual(r.rc, 1)

    def test_a_circle_is_named(self):
        d = self.daemon(
            program("ant", depends_on="bee") + program("bee", restart_with="cat") + program("cat", depends_on="ant"),
            start=False,
        )
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        self.assertEqual(r.rc, 2, r)
        self.assertRegex(
            r.out,
            r"(?m)^error: \S+:\d+: \[program:(ant|bee|cat)\] (depends_on|restart_with): "
            r"(?=.*ant)(?=.*bee).*cat",
        )


class Before(OrderCase):
    """Without these options all is as with Supervisor."""

    def test_nobody_waits(self):
        d = self.daemon(program("db", startsecs=600, priority=1) + program("web", priority=2))
        d.wait_state("web", "RUNNING")
        self.assertEqual(d.state("db"), "STARTING")
        d.rpc.stopProcess("db")
        self.assertEqual(d.state("web"), "RUNNING")
