"""Crash reports, and the doctor."""

import json

from harness import Case, SharedCase, cases, wait_until

REPORT = dict(
    number=int,
    time=str,
    node=str,
    name=str,
    pid=int,
    status=int,
    signal=str,
    core=str,
    uptime=float,
    cpu=float,
    memory=float,
    output=list,
    around=list,
    text=str,
)
PROBLEM = dict.fromkeys("severity node name check problem cure".split(), str)

# burns 0.3 s of CPU, touches 160 MB, which is more than the daemon has, says 60 lines and ends with 3
GREEDY = """
import sys, time
full = b'x' * (160 << 20)
while time.process_time() < 0.3: pass
for i in range(59): print('line', i, flush=True)
# The two streams have no order between them until the daemon has read the first.
while 'line 58' not in open('@DIR@/greedy.out').read(): time.sleep(0.05)
sys.stderr.write('out of orders\\n')
sys.exit(3)
"""
ONCE = "autostart=false\nautorestart=false\nstartsecs=0\n"
CONFIG = """
[program:greedy]
command=@PY@ @DIR@/greedy.py
stdout_logfile=@DIR@/greedy.out
%(once)s
[program:segv]
command=@DIR@/segv
%(once)s
[program:fine]
command=/bin/true
%(once)s
[program:seven]
command=@DIR@/seven
exitcodes=0,7
%(once)s
[program:hasty]
command=/bin/true
autostart=false
startretries=0
startsecs=5
[program:calm]
command=/bin/sleep 1000
startsecs=0
[program:deaf]
command=@PY@ @HELPERS@/stubborn.py @DIR@/deaf.up
startsecs=0
stopwaitsecs=1
""" % {"once": ONCE}


def ok(result):
    """What a command printed that had nothing to complain of."""
    if result.rc or result.err:
        raise AssertionError("the command failed: %r" % result)
    return result.out


def crashes(d, name, count=1):
    """The reports of a process, when there are as many."""

    def look():
        found = d.proxy().ops.crashes({"names": [name]})
        return len(found) >= count and found

    return wait_until(look, what="%d crash reports of %s" % (count, name))


class Reports(SharedCase):
    CONFIG = CONFIG
    OPTIONS = dict(
        files={"greedy.py": GREEDY},
        supervisord="identifier=box1",
        scripts={"segv": "echo going down\nulimit -c 0\nkill -SEGV $$\n", "seven": "exit 7\n"},
    )

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        d = cls.d
        for name in ("segv", "fine", "seven", "greedy"):
            d.rpc.startProcess(name)
            d.wait_state(name, "EXITED")
        d.ctl("start", "hasty")
        d.wait_state("hasty", "FATAL")
        d.wait_file("deaf.up")
        d.ctl("stop", "calm", "deaf")

    def test_members(self):
        r = crashes(self.d, "greedy")[0]
        self.assertEqual({k: type(r.get(k)) for k in REPORT}, REPORT)
        self.assertEqual((r["number"], r["node"], r["name"]), (1, "box1", "greedy"))

    def test_what_it_took(self):
        r = crashes(self.d, "greedy")[0]
        self.assertEqual((r["status"], r["signal"], r["core"]), (3, "", ""))
        self.assertBetween(0.25, r["cpu"], 5)
        self.assertBetween(0.3, r["uptime"], 20)
        self.assertBetween(160 << 20, r["memory"], 300 << 20)

    def test_memory_of_the_daemon_does_not_count(self):
        self.assertEqual(crashes(self.d, "hasty")[0]["memory"], 0)
        self.assertNotIn("of memory", ok(self.d.ctl("crash", "hasty")))

    def test_last_words_of_both_streams(self):
        output = crashes(self.d, "greedy")[0]["output"]
        self.assertEqual(len(output), 50)
        self.assertEqual(sorted(output), sorted(["line %d" % i for i in range(10, 59)] + ["out of orders"]))

    def test_a_signal_has_its_name(self):
        r = crashes(self.d, "segv")[0]
        self.assertEqual((r["status"], r["signal"], r["output"]), (-1, "SIGSEGV", ["going down"]))

    def test_what_happened_around_it(self):
        around = crashes(self.d, "greedy")[0]["around"]
        self.assertIn("segv", [r["name"] for r in around])
        self.assertEqual([r["id"] for r in around], sorted(r["id"] for r in around))

    def test_only_unexpected_ends_count(self):
        crashes(self.d, "hasty")
        names = {r["name"] for r in self.d.proxy().ops.crashes()}
        self.assertEqual(names, {"greedy", "segv", "hasty"})

    def test_the_list_in_words(self):
        crashes(self.d, "hasty")
        lines = ok(self.d.ctl("crashes")).splitlines()
        at = [i for name in ("hasty", "greedy", "segv") for i, line in enumerate(lines) if name in line]
        self.assertEqual(at, sorted(at))  # newest first
        self.assertIn("SIGSEGV", lines[at[-1]])
        self.assertNotIn("segv", ok(self.d.ctl("crashes", "greedy")))

    def test_one_in_words(self):
        crashes(self.d, "greedy")
        out = ok(self.d.ctl("crash", "greedy"))
        for fact in ("status 3", "line 58", "out of orders"):
            self.assertIn(fact, out)
        self.assertNotIn("line 9\n", out)

    @cases(of_nobody=("nope", "nope: ERROR (no such process)\n"), none=("fine", None))
    def test_no_crash_is_1(self, name, out):
        r = self.d.ctl("crash", name)
        self.assertNotIn("Unknown syntax", r.out)
        self.assertEqual((r.rc, out or r.out), (1, r.out), r)


class Numbers(Case):
    def test_newest_first_ten_at_most_and_kept(self):
        d = self.daemon("[program:p]\ncommand=@DIR@/p\n" + ONCE, scripts={"p": "echo $$ | tee @DIR@/last; exit 4\n"})
        for i in range(12):
            d.rpc.startProcess("p")
            d.wait_state("p", "EXITED")
        wait_until(lambda: crashes(d, "p")[0]["pid"] == int(d.read("last")), what="the report of the last run")
        wait_until(lambda: len(d.proxy().ops.crashes()) == 10, what="ten reports")
        before = crashes(d, "p")
        self.assertEqual([r["number"] for r in before], list(range(1, 11)))
        self.assertEqual([r["time"] for r in before], sorted((r["time"] for r in before), reverse=True))
        self.assertEqual(d.proxy().ops.crash("p", 3), before[2])
        d.ctl("shutdown")
        d.wait_exit()
        d._rpc = None
        d.start()
        self.assertEqual([r["pid"] for r in crashes(d, "p")], [r["pid"] for r in before])


class Doctor(SharedCase):
    """A program that comes up again and again, a log on a full disk, a file that was edited."""

    CONFIG = """
[program:loop]
command=@DIR@/loop
startsecs=0
[program:full]
command=/bin/cat
startsecs=0
stdout_logfile=/dev/full
stdout_logfile_maxbytes=0
[program:calm]
command=/bin/sleep 1000
startsecs=0
"""
    OPTIONS = dict(scripts={"loop": "echo >> @DIR@/runs; sleep 0.1; exit 1\n"})

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.d.wait_state("full", "RUNNING")
        cls.d.rpc.sendProcessStdin("full", "x\n")
        cls.d.write("supervisord.conf", cls.d.read("supervisord.conf") + "[program:later]\ncommand=/bin/cat\n")
        wait_until(lambda: "log" in [p["check"] for p in cls.d.proxy().ops.doctor()], what="the failed write")
        wait_until(lambda: len(cls.d.read("runs")) >= 5, what="four restarts of the loop")

    def problems(self):
        found = self.d.proxy().ops.doctor()
        for p in found:
            self.assertEqual({k: type(p.get(k)) for k in PROBLEM}, PROBLEM)
            self.assertIn(p["severity"], ("error", "warning"))
            self.assertTrue(p["problem"] and p["cure"], p)
        return found

    @cases(flapping=("flapping", "loop"), log=("log", "full"))
    def test_names_the_program(self, check, name):
        self.assertEqual([p["name"] for p in self.problems() if p["check"] == check], [name])

    def test_names_the_file(self):
        changed = [p for p in self.problems() if p["check"] == "changed"]
        self.assertEqual(len(changed), 1)
        self.assertIn("supervisord.conf", changed[0]["problem"])

    def test_exit_status(self):
        worst = 2 if "error" in [p["severity"] for p in self.problems()] else 1
        r = self.d.ctl("doctor")
        self.assertEqual(r.rc, worst, r)
        for word in ("loop", "full", "supervisord.conf"):
            self.assertIn(word, r.out)
        r = self.d.ctl("doctor", "-o", "json")
        self.assertEqual((r.rc, type(json.loads(r.out))), (worst, list))

    def test_why_says_that_it_flaps(self):
        self.assertIn("flapping", ok(self.d.ctl("why", "loop")))
        self.assertNotIn("flapping", ok(self.d.ctl("why", "calm")))
