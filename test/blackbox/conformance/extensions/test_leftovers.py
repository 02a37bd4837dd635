"""What a killed daemon has left running, and what its next start does with it. See
docs/cluster/backups.md, "After a crash"."""

import ctypes
import os
import signal
import sys
import time

from harness import Case, cases, pid_alive, run_daemon, wait_until

TRACER = "@PY@ @HELPERS@/tracer.py @DIR@/%s %s %s"

# Becomes /bin/sleep with the pid argv[1], if nobody has it. (clone3 with a chosen pid; needs root.)
IMPOSTER = r"""
import ctypes, os, sys
pid = int(sys.argv[1])
wanted = ctypes.c_int32(pid)
args = (ctypes.c_uint64 * 11)(0, 0, 0, 0, 17, 0, 0, 0, ctypes.addressof(wanted), 1, 0)
got = ctypes.PyDLL(None, use_errno=True).syscall(435, args, 88)
if got == 0: os.execv('/bin/sleep', ['sleep', '1000'])
sys.exit(0 if got == pid else 1)
"""


def prog(name="p", kind="program", **options):
    options.setdefault("command", "/bin/sleep 1000")
    options.setdefault("startsecs", 0)
    return "[%s:%s]\n%s\n" % (kind, name, "\n".join("%s=%s" % kv for kv in options.items()))


def traced(name="p", linger=0, **options):
    return prog(name, command=TRACER % (name, name, linger), **options)


def trace(d, name="p"):
    return [line.split()[1] for line in d.read(name).splitlines()]


class Crashes(Case):
    def crash(self, d):
        """kill -9 of the daemon alone; its children stay."""
        time.sleep(0.5)  # what it writes down may take a moment
        os.kill(d.popen.pid, signal.SIGKILL)
        d.popen.wait()
        d._rpc = None

    def left(self, config, **kw):
        """A daemon that was killed while program p was running: (daemon, pid of p)."""
        d = self.daemon(config, **kw)
        pid = d.wait_state("p", "RUNNING")["pid"]
        if "tracer.py" in config:
            d.wait_file("p", "start")
        self.crash(d)
        self.assertTrue(pid_alive(pid), "p has ended with the daemon")
        return d, pid


class Stop(Crashes):
    def test_is_the_default_and_never_runs_two(self):
        d, pid = self.left(traced(linger=1))
        d.start()
        wait_until(lambda: trace(d).count("start") == 2, what="the new one")
        self.assertEqual(trace(d), ["start", "stop", "end", "start"])
        self.assertFalse(pid_alive(pid))
        self.assertNotEqual(d.wait_state("p", "RUNNING")["pid"], pid)

    def test_the_daemon_answers_while_it_waits(self):
        d, pid = self.left(
            prog(command="@PY@ @HELPERS@/stubborn.py @DIR@/up", stopwaitsecs=8) + prog("other"),
            supervisord="leftovers=stop",
        )
        d.start()
        info = d.info("p")
        self.assertEqual((info["statename"], info["pid"]), ("STOPPING", pid), "the old one is not being stopped")
        d.wait_state("other", "RUNNING")  # it waits for nobody else's leftovers
        self.assertTrue(pid_alive(pid))
        new = d.wait_state("p", "RUNNING")["pid"]
        self.assertFalse(pid_alive(pid))
        d.wait_file("up", "up %d" % new)
        self.assertEqual(d.read("up").split("\n")[1], "SIGTERM")

    def test_by_the_rules_of_their_own_start(self):
        d, pid = self.left(prog(command="@PY@ @HELPERS@/stubborn.py @DIR@/up", stopsignal="INT", stopwaitsecs=3))
        d.configure(prog(command="/bin/sleep 1000", stopsignal="HUP", stopwaitsecs=100))
        d.start()
        wait_until(lambda: not pid_alive(pid), what="the end of the old one")
        self.assertEqual(d.read("up").split("\n")[1:], ["SIGINT", ""])
        d.wait_state("p", "RUNNING")

    @cases(not_started_by_itself=(prog(autostart="false"),), gone=(prog("other"),))
    def test_also_those_that_are_not_started_again(self, config):
        d, pid = self.left(prog())
        d.configure(config)
        d.start()
        wait_until(lambda: not pid_alive(pid), what="the end of the old one")
        self.assertIn("p" if "program:p" in config else "other", [i["name"] for i in d.rpc.getAllProcessInfo()])


class Keep(Crashes):
    KEEP = dict(supervisord="leftovers=keep")

    def test_it_runs_on_and_is_under_control(self):
        begin = int(time.time())
        d, pid = self.left(traced(), **self.KEEP)
        end = time.time() - 0.4  # it was killed half a second after the start
        time.sleep(2)
        d.start()
        info = d.wait_state("p", "RUNNING")
        self.assertEqual((info["pid"], trace(d)), (pid, ["start"]), "it was not kept")
        self.assertBetween(begin - 1, info["start"], end + 1)  # the clock of the system ticks coarsely
        d.rpc.stopProcess("p")
        self.assertEqual((d.state("p"), pid_alive(pid), trace(d)), ("STOPPED", False, ["start", "stop", "end"]))
        d.rpc.startProcess("p")
        wait_until(lambda: trace(d)[3:] == ["start"], what="the next one")

    def test_its_output_is_in_the_log_again(self):
        d, pid = self.left(
            prog(command="@DIR@/f", stdout_logfile="@DIR@/out"),
            scripts={"f": "echo before\nwhile [ ! -e @DIR@/go ]; do sleep 0.1; done\necho after\nexec sleep 1000\n"},
            **self.KEEP,
        )
        d.start()
        self.assertEqual(d.wait_state("p", "RUNNING")["pid"], pid, "it was not kept")
        d.write("go", "")
        self.assertEqual(d.wait_file("out", "after"), "before\nafter\n")
        self.assertTrue(pid_alive(pid))

    def test_its_end_is_noticed(self):
        d, pid = self.left(prog(autorestart="false") + prog("again", autorestart="unexpected"), **self.KEEP)
        d.start()
        self.assertEqual(d.wait_state("p", "RUNNING")["pid"], pid, "it was not kept")
        again = d.wait_state("again", "RUNNING")["pid"]
        for mine in (pid, again):
            self.assertIn(mine, d.pids())
            os.kill(mine, signal.SIGTERM)
        self.assertEqual(d.wait_state("p", "EXITED")["exitstatus"], -1)
        wait_until(lambda: d.info("again")["pid"] not in (0, again), what="the restart")

    def test_not_when_its_section_has_changed(self):
        d, pid = self.left(prog(), **self.KEEP)
        d.configure(prog(command="/bin/sleep 2000"))
        d.start()
        wait_until(lambda: not pid_alive(pid), what="the end of the old one")
        self.assertNotIn(d.wait_state("p", "RUNNING")["pid"], (0, pid))


class Untouched(Crashes):
    def test_ignore_starts_a_second_copy(self):
        d, pid = self.left(traced(), supervisord="leftovers=ignore")
        d.start()
        wait_until(lambda: trace(d) == ["start", "start"], what="the second copy")
        time.sleep(0.5)
        self.assertTrue(pid_alive(pid))
        self.assertNotEqual(d.info("p")["pid"], pid)

    @cases(stop=("stop",), keep=("keep",))
    def test_a_pid_that_belongs_to_somebody_else_now(self, leftovers):
        if os.getuid() != 0:
            self.skipTest("needs root")
        # orphans come to this process, which reaps them: only then is their pid free
        ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)
        self.addCleanup(ctypes.CDLL(None).prctl, 36, 0, 0, 0, 0)
        d, pid = self.left(prog(), supervisord="leftovers=" + leftovers, files={"imposter.py": IMPOSTER})
        self.assertIn(pid, d.pids())
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        time.sleep(0.1)  # another start time
        code = os.spawnve(
            os.P_WAIT, sys.executable, [sys.executable, "-S", "-E", d.path("imposter.py"), str(pid)], d.environ()
        )
        if code:
            self.skipTest("this system gives no chosen pid")
        d.start()
        self.assertNotIn(d.wait_state("p", "RUNNING")["pid"], (0, pid))
        time.sleep(1)
        self.assertTrue(pid_alive(pid), "the daemon has stopped a stranger")

    def test_a_second_start_by_mistake_harms_nobody(self):
        d = self.daemon(traced())
        pid = d.wait_state("p", "RUNNING")["pid"]
        d.wait_file("p", "start")
        time.sleep(0.5)
        result = run_daemon(d)
        self.assertNotEqual(result.rc, 0)
        time.sleep(0.5)
        self.assertEqual((trace(d), d.info("p")["pid"]), (["start"], pid))

    def test_an_orderly_end_leaves_nothing(self):
        d = self.daemon(traced())
        d.wait_file("p", "start")
        d.rpc.shutdown()
        self.assertEqual(d.wait_exit(), 0)
        d._rpc = None
        d.start()
        wait_until(lambda: trace(d) == ["start", "stop", "end", "start"], what="one start")

    def test_a_wrong_value_is_an_error(self):
        d = self.daemon(prog(), start=False, supervisord="leftovers=perhaps")
        result = run_daemon(d)
        self.assertNotEqual(result.rc, 0)
        self.assertIn("leftovers", result.err)


class Wishes(Crashes):
    PROGRAMS = prog() + prog("stopped") + prog("started", autostart="false") + prog("never", autostart="false")

    def after(self, supervisord):
        d = self.daemon(self.PROGRAMS, supervisord=supervisord)
        d.wait_state("stopped", "RUNNING")
        d.rpc.stopProcess("stopped")
        d.rpc.startProcess("started")
        self.crash(d)
        d.start()
        d.wait_state("p", "RUNNING")
        return d

    def test_restore_state(self):
        d = self.after("restore_state=true")
        d.wait_state("started", "RUNNING")
        time.sleep(1)
        self.assertEqual([d.state(n) for n in ("stopped", "never")], ["STOPPED", "STOPPED"])

    def test_without_it_only_stops_are_kept(self):
        d = self.after("")
        d.wait_state("started", "STOPPED")
        time.sleep(1)
        self.assertEqual([d.state(n) for n in ("stopped", "never")], ["STOPPED", "STOPPED"])
