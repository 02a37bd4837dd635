"""Programs that run by a schedule."""

import re
import time

from children import PRINT_SPAWN_TICKS, spawn_time
from harness import Case, SharedCase, Timeout, cases, wait_until

# Notes when it was spawned, then does what its arguments say.
JOB = PRINT_SPAWN_TICKS + ' >> @DIR@/$1; shift; exec "$@"\n'
EVER = "0 0 3 1 %d *" % ((time.gmtime().tm_mon + 5) % 12 + 1)  # a time that does not come while a test runs


def job(name="p", then="true", **options):
    return "[program:%s]\ncommand=@DIR@/job %s %s\n%s\n" % (
        name,
        name,
        then,
        "\n".join("%s=%s" % kv for kv in options.items()),
    )


def times(d, name="p"):
    return [spawn_time(line) for line in d.read(name).splitlines()]


class Schedule(Case):
    def jobs(self, config, **kw):
        kw.setdefault("scripts", {})["job"] = JOB
        return self.daemon(config, **kw)

    def runs(self, d, n, name="p"):
        wait_until(lambda: len(times(d, name)) >= n, what="run %d of %s" % (n, name))
        return times(d, name)

    def test_every(self):
        """First after the interval, then in its rhythm; a short run is no failed start."""
        d = self.jobs(job(schedule="@every 2s"))
        t = self.runs(d, 3)
        self.assertGreaterEqual(t[0] - d.started_at, 1)
        for a, b in zip(t, t[1:]):
            self.assertBetween(1.2, b - a, 2.8, t)
        info = d.wait_state("p", "EXITED")
        self.assertEqual((info["exitstatus"], info["spawnerr"]), (0, ""))

    @cases(schedule=("schedule",), cron=("cron",))
    def test_six_fields_begin_with_seconds(self, key):
        d = self.jobs(job(**{key: "*/2 * * * * *"}))
        for t in self.runs(d, 2):
            self.assertBetween(0, t % 2, 1, t)

    def test_failed_run_waits_for_its_next_time(self):
        d = self.jobs(job(then='sh -c "exit 3"', schedule="@every 2s"))
        t = self.runs(d, 2)
        self.assertGreater(t[1] - t[0], 1.2)
        info = d.wait_state("p", "EXITED")
        self.assertEqual((info["exitstatus"], info["spawnerr"]), (3, "Bad exit code 3"))

    def test_autostart_runs_at_once_too(self):
        d = self.jobs(job(schedule="@every 3s", autostart="true") + job("q", schedule="@every 1h", autostart="true"))
        t = self.runs(d, 2)
        self.runs(d, 1, name="q")
        self.assertBetween(1.7, t[1] - t[0], 4)

    def test_stop_ends_the_schedule_until_start(self):
        d = self.jobs(job(then="sleep 0.3", schedule="@every 1s"))
        self.runs(d, 1)
        d.wait_state("p", "EXITED")
        r = d.ctl("stop", "p")
        self.assertEqual((r.rc, r.out), (0, "p: stopped\n"))
        n = len(times(d))
        time.sleep(2.5)
        self.assertEqual(len(times(d)), n, "it ran although it was stopped")
        self.assertNotIn("next run", d.info("p")["description"])
        self.assertEqual(d.ctl("start", "p").out, "p: started\n")
        self.runs(d, n + 2)

    def test_time_limit(self):
        d = self.jobs(job(then="sleep 1000", schedule=EVER, time_limit=1, autostart="true"))
        info = d.wait_state("p", "EXITED")
        self.assertIn("time_limit", info["spawnerr"])
        self.assertBetween(0.9, info["stop"] - info["start"], 4)

    def test_catch_up(self):
        """The daemon is down when the time comes, and runs the job once when it is back."""
        at = time.localtime(time.time() + 8)
        when = "%d %d %d * * *" % (at.tm_sec, at.tm_min, at.tm_hour)
        d = self.jobs(job(schedule=when, catch_up="true") + job("q", schedule=when))
        d.rpc.shutdown()
        d.wait_exit()
        if time.time() >= time.mktime(at):
            raise Timeout("the daemon was not down before the job was due")
        self.assertEqual((times(d), times(d, "q")), ([], []))
        time.sleep(max(0, time.mktime(at) + 1.2 - time.time()))
        d._rpc = None
        d.start()
        self.runs(d, 1)
        time.sleep(1)
        self.assertEqual((len(times(d)), len(times(d, "q"))), (1, 0))

    def test_without_schedule_nothing_changes(self):
        d = self.jobs(job(autostart="false") + job("q", autorestart="false", startsecs=0))
        d.wait_state("q", "EXITED")
        self.assertEqual(d.info("p")["description"], "Not started")
        self.assertRegex(d.info("q")["description"], r"^[A-Z][a-z]{2} \d\d \d\d:\d\d [AP]M$")


class NextRun(SharedCase):
    """The description of a job that waits; the daemon's time zone is UTC."""

    ROWS = dict(
        five=("0 3 7 1 *", {}, "Jan 07 03:00 AM"),
        names=("30 21 1 feb *", {}, "Feb 01 09:30 PM"),
        yearly=("@yearly", {}, "Jan 01 12:00 AM"),
        timezone=("0 3 7 5 *", {"schedule_timezone": "Asia/Tokyo"}, "May 06 06:00 PM"),
    )
    if time.gmtime().tm_hour in (22, 23):  # The year must not begin during the test.
        ROWS["yearly"] = ("@yearly", {"schedule_timezone": "Asia/Tokyo"}, "Dec 31 03:00 PM")
    CONFIG = "".join(job(n, schedule=s, **o) for n, (s, o, _) in ROWS.items())
    OPTIONS = dict(env={"TZ": "UTC"}, scripts={"job": JOB})

    @cases(**{n: (n, want) for n, (_, _, want) in ROWS.items()})
    def test_description(self, name, want):
        info = self.d.info(name)
        self.assertEqual((info["statename"], info["pid"]), ("STOPPED", 0))
        self.assertIn("next run " + want, info["description"])
        self.assertIn("next run " + want, self.d.ctl("status", name).out)


class Overlap(SharedCase):
    """Due after 3, 6, 9 … seconds; each run takes 4."""

    CONFIG = "".join(
        job(n, "sleep 4", schedule="@every 3s", **o)
        for n, o in (("default", {}), ("wait", {"overlap": "wait"}), ("replace", {"overlap": "replace"}))
    )
    OPTIONS = dict(scripts={"job": JOB})

    @cases(skip=("default", 5.1, 7.5), wait=("wait", 3.9, 5.6), replace=("replace", 2.2, 3.8))
    def test_second_run(self, name, low, high):
        wait_until(lambda: len(times(self.d, name)) > 1, what="a second run of " + name)
        a, b = times(self.d, name)[:2]
        self.assertBetween(low, b - a, high)


class Refused(SharedCase):
    CONFIG = job(autostart="false")
    OPTIONS = dict(scripts={"job": JOB})

    @cases(
        minute=("schedule", "61 * * * *"),
        fields=("schedule", "* * *"),
        every=("schedule", "@every soon"),
        zone=("schedule_timezone", "Mars/Olympus"),
        overlap=("overlap", "maybe"),
        limit=("time_limit", "-1"),
    )
    def test_reread(self, key, value):
        options = dict({"schedule": EVER}, **{key: value})
        self.d.configure(job(autostart="false") + job("q", **options))
        line = self.d.read("supervisord.conf").splitlines().index("%s=%s" % (key, value)) + 1
        r = self.d.ctl("reread")
        self.assertEqual(r.rc, 1, "accepted: %r" % r)
        for part in (re.escape(self.d.conf), r"\b%d\b" % line, r"program:q\b", r"\b%s\b" % key):
            self.assertRegex(r.out, part)
