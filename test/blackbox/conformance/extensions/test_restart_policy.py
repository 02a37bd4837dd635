"""Restart policy: restart_delay, restart_limit, retry_fatal, end_daemon. See docs/programs/order-and-health.md."""

import os
import signal
import time
import xmlrpc.client

from harness import Case, cases, run_daemon, wait_until

# notes its start, lives for so many seconds, ends with the status
SHORT = "date +%s.%N >> @DIR@/starts\nsleep $1\nexit $2\n"


def program(name="p", command="/bin/true", **options):
    rows = dict(command=command, **options)
    return "[program:%s]\n" % name + "".join("%s=%s\n" % row for row in rows.items())


class AgainCase(Case):
    def short(self, life=0, status=1, start=True, **options):
        options.setdefault("startsecs", 0)
        return self.daemon(
            program(command="@DIR@/short %s %s" % (life, status), **options), scripts={"short": SHORT}, start=start
        )

    def starts(self, d, count):
        """The moments of the first starts, when there are so many."""
        wait_until(lambda: len(d.read("starts").split()) >= count, what="%d starts" % count)
        return [float(t) for t in d.read("starts").split()]

    def quiet(self, d, seconds):
        """The program is not started any more."""
        count = len(d.read("starts").split())
        time.sleep(seconds)
        self.assertEqual(len(d.read("starts").split()), count, "it was started again")

    def stop(self, d):
        try:
            d.rpc.stopProcess("p")
        except xmlrpc.client.Fault as e:
            self.assertEqual(e.faultCode, 70)  # NOT_RUNNING


class Delay(AgainCase):
    @cases(after_an_end=(dict(startsecs=0),), after_a_failed_start=(dict(startsecs=5, startretries=9),))
    def test_constant(self, options):
        d = self.short(restart_delay=2, **options)
        t = self.starts(d, 3)
        for gap in (t[1] - t[0], t[2] - t[1]):
            self.assertBetween(1.75, gap, 10)

    def test_doubles_up_to_the_second_value(self):
        d = self.short(restart_delay=0.5, restart_delay_max=2)
        t = self.starts(d, 6)
        for i, low in enumerate((0.45, 0.9, 1.8, 1.8, 1.8)):
            self.assertBetween(low, t[i + 1] - t[i], low + 5)

    def test_start_does_not_wait(self):
        d = self.short(restart_delay=300)
        self.starts(d, 1)
        d.wait_state("p", "EXITED")
        self.quiet(d, 1.5)
        d.rpc.startProcess("p", False)
        self.starts(d, 2)

    def test_stop_calls_it_off(self):
        d = self.short(restart_delay=4)
        self.starts(d, 1)
        self.quiet(d, 1.5)
        self.stop(d)
        self.quiet(d, 4.5)


class Limit(AgainCase):
    def test_too_many_restarts_are_fatal(self):
        d = self.short(restart_limit="2/60")
        info = d.wait_state("p", "FATAL")
        self.assertIn("restart_limit", info["spawnerr"])
        self.assertEqual(len(self.starts(d, 3)), 3)
        self.quiet(d, 1.5)

    def test_a_start_by_a_user_counts_anew(self):
        d = self.short(restart_limit="1/60")
        d.wait_state("p", "FATAL")
        d.rpc.startProcess("p", False)
        self.starts(d, 4)
        d.wait_state("p", "FATAL")
        self.assertEqual(len(self.starts(d, 4)), 4)


class Fatal(AgainCase):
    def test_is_tried_again(self):
        d = self.daemon(
            program(command="@DIR@/p", startretries=0, retry_fatal=2),
            scripts={"p": "date +%s.%N >> @DIR@/starts\ntest -e @DIR@/ok || exit 1\nexec sleep 1000\n"},
        )
        d.wait_state("p", "FATAL")
        t = self.starts(d, 3)
        self.assertGreaterEqual(t[1] - t[0], 1.9)
        d.write("ok", "")
        d.wait_state("p", "RUNNING")


class EndDaemon(AgainCase):
    @cases(
        good=(0, "exited", 0, {}),
        bad=(3, "exited", 3, {}),
        fatal=(5, "fatal", 5, dict(startsecs=5, startretries=0)),
        fatal_too=(5, "exited", 5, dict(startsecs=5, startretries=0)),
    )
    def test_status(self, status, when, ends, options):
        d = self.short(0.3, status, start=False, end_daemon=when, autorestart="false", **options)
        d.start(wait=False)  # It may end before it has answered.
        self.assertEqual(d.wait_exit(), ends)

    def test_without_a_status_it_is_1(self):
        d = self.daemon(program(command="/no/such/file", startretries=0, end_daemon="fatal"), start=False)
        d.start(wait=False)
        self.assertEqual(d.wait_exit(), 1)

    def test_not_for_a_stop_nor_before_a_restart(self):
        d = self.daemon(program(command="/bin/sleep 1000", startsecs=0, end_daemon="exited"))
        pid = d.wait_state("p", "RUNNING")["pid"]
        os.kill(pid, signal.SIGKILL)
        wait_until(lambda: d.info("p")["pid"] not in (0, pid), what="the restart")
        d.rpc.stopProcess("p")
        time.sleep(1.2)
        self.assertTrue(d.alive())
        os.kill(d.pid, signal.SIGTERM)
        self.assertEqual(d.wait_exit(), 0)


class Wrong(Case):
    def test_check_names_every_place(self):
        rows = (
            ("restart_delay", "fast"),
            ("restart_limit", "5"),
            ("restart_limit", "5/0"),
            ("retry_fatal", "-1"),
            ("end_daemon", "stopped"),
        )
        d = self.daemon("".join(program("p%d" % i, **{key: value}) for i, (key, value) in enumerate(rows)), start=False)
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        text = d.read("supervisord.conf").splitlines()
        for i, (key, value) in enumerate(rows):
            line = text.index("%s=%s" % (key, value)) + 1
            with self.subTest(key=key, value=value):
                self.assertIn("error: %s:%d: [program:p%d] %s: " % (d.conf, line, i, key), r.out)
        self.assertEqual(r.rc, 2)


class Before(AgainCase):
    """Without these options all is as with Supervisor."""

    def test_an_end_is_followed_by_a_start_for_ever(self):
        d = self.short(0.3)
        t = self.starts(d, 6)
        self.assertLess(min(b - a for a, b in zip(t, t[1:])), 2.5)
        self.assertTrue(d.alive())

    def test_a_failed_start_is_fatal_for_good(self):
        d = self.short(startsecs=5, startretries=1)
        d.wait_state("p", "FATAL")
        self.quiet(d, 2.5)
        self.assertEqual((len(self.starts(d, 2)), d.alive()), (2, True))
