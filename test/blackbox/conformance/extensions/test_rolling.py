"""Restarts one by one, and updates that touch only what changed."""

import re

from harness import Case, wait_until


def prog(name, command="/bin/sleep 1000", **options):
    options.setdefault("startsecs", 0)
    return "[program:%s]\ncommand=%s\n%s\n" % (name, command, "\n".join("%s=%s" % kv for kv in options.items()))


def group(*programs):
    names = ",".join(re.findall(r"\[program:(\w+)\]", "".join(programs)))
    return "[group:g]\nprograms=%s\n%s" % (names, "".join(programs))


def pids(d):
    return {i["name"]: i["pid"] for i in d.rpc.getAllProcessInfo()}


class Update(Case):
    SAME = "g: stopped\ng: updated process group\n"

    def change(self, old, new, out=SAME, **kw):
        """Start with one configuration, update to the other; the pids before and after."""
        d = self.daemon(old, **kw)
        d.wait_all()
        before = pids(d)
        d.configure(new)
        r = d.ctl("update")
        self.assertEqual((r.rc, r.out), (0, out))
        d.wait_all()
        return before, pids(d)

    def test_only_the_changed_program_of_a_group(self):
        before, after = self.change(
            group(prog("a"), prog("b"), prog("c")), group(prog("a"), prog("b", "/bin/sleep 999"), prog("c"))
        )
        self.assertEqual((after["a"], after["c"]), (before["a"], before["c"]))
        self.assertNotEqual(after["b"], before["b"])

    def test_program_added_to_a_group(self):
        before, after = self.change(group(prog("a")), group(prog("a"), prog("b")))
        self.assertEqual(after["a"], before["a"])
        self.assertEqual(sorted(after), ["a", "b"])

    def test_program_taken_from_a_group(self):
        before, after = self.change(group(prog("a"), prog("b")), group(prog("a")))
        self.assertEqual(after, {"a": before["a"]})

    def test_more_numprocs(self):
        web = dict(process_name="w%(process_num)d")
        before, after = self.change(
            prog("w", numprocs=2, **web), prog("w", numprocs=3, **web), "w: stopped\nw: updated process group\n"
        )
        self.assertEqual({n: after[n] for n in before}, before)
        self.assertEqual(sorted(after), ["w0", "w1", "w2"])

    def test_stopped_stays_stopped(self):
        d = self.daemon(group(prog("a"), prog("b")))
        d.wait_all()
        d.rpc.stopProcess("g:a")
        d.configure(group(prog("a"), prog("b", "/bin/sleep 999")))
        self.assertEqual(d.ctl("update").out, self.SAME)
        d.wait_state("g:b", "RUNNING")
        self.assertEqual(d.state("g:a"), "STOPPED")

    def test_other_groups_are_as_ever(self):
        before, after = self.change(
            prog("a") + prog("b") + prog("c"),
            prog("a", "/bin/sleep 999") + prog("b") + prog("d"),
            "c: stopped\nc: removed process group\na: stopped\na: updated process group\nd: added process group\n",
        )
        self.assertEqual(after["b"], before["b"])
        self.assertNotEqual(after["a"], before["a"])

    def test_reread_tells_the_group(self):
        d = self.daemon(group(prog("a"), prog("b")))
        d.configure(group(prog("a"), prog("b", "/bin/sleep 999")))
        self.assertEqual(d.ctl("reread").out, "g: changed\n")


class Rolling(Case):
    """Three tracers a, b, c that need two seconds to be RUNNING; FILE @DIR@/bad stops b."""

    SCRIPT = "test $1 = b -a -e @DIR@/bad && exit 1\nexec @PY@ @HELPERS@/tracer.py @DIR@/trace $1 $2\n"

    def config(self, **options):
        return group(*(prog(n, "@DIR@/run %s 0" % n, startsecs=2, startretries=0, **options) for n in "abc"))

    def three(self):
        d = self.daemon(self.config(), scripts={"run": self.SCRIPT})
        d.wait_all()
        self.assertEqual(len(self.trace(d, 3)), 3)
        return d

    def trace(self, d, n):
        """[(name, what, time)], n of them or more."""
        wait_until(lambda: d.read("trace").count("\n") >= n, what="%d lines of trace" % n)
        return [(a, b, float(t)) for a, b, t in map(str.split, d.read("trace").splitlines())]

    def one_by_one(self, d):
        rows = [r for r in self.trace(d, 12) if r[1] != "end"][3:]
        self.assertEqual([r[:2] for r in rows], [(n, what) for n in "abc" for what in ("stop", "start")])
        for first, second in ((0, 2), (2, 4)):  # Two stops are startsecs apart, or more.
            self.assertGreater(rows[second][2] - rows[first][2], 1.9, rows)

    def test_restart(self):
        d = self.three()
        r = d.ctl("restart", "--rolling", "g:*")
        self.assertEqual((r.rc, r.out), (0, "".join("g:%s: stopped\ng:%s: started\n" % (n, n) for n in "abc")))
        self.one_by_one(d)

    def test_first_failure_ends_it(self):
        d = self.three()
        before = pids(d)
        d.write("bad", "")
        r = d.ctl("restart", "--rolling", "g:*")
        self.assertNotEqual(r.rc, 0)
        self.assertIn("g:a: stopped\ng:a: started\ng:b: stopped\ng:b: ERROR", r.out)
        self.assertEqual(d.state("g:b"), "FATAL")
        self.assertEqual(pids(d)["c"], before["c"])

    def test_stopped_stays_stopped(self):
        d = self.three()
        before = pids(d)
        d.rpc.stopProcess("g:b")
        r = d.ctl("restart", "--rolling", "g:a", "g:b")
        self.assertEqual(r.rc, 0)
        self.assertTrue(r.out.startswith("g:a: stopped\ng:a: started\n"), r)
        after = pids(d)
        self.assertNotIn(after["a"], (0, before["a"]))
        self.assertEqual((d.state("g:b"), after["c"]), ("STOPPED", before["c"]))

    def test_unknown_name(self):
        d = self.three()
        before = pids(d)
        r = d.ctl("restart", "--rolling", "nope")
        self.assertEqual((r.rc, r.out.splitlines()[:1]), (1, ["nope: ERROR (no such process)"]))
        self.assertNotIn("--rolling", r.out)
        self.assertEqual(pids(d), before)

    def test_update(self):
        d = self.three()
        d.configure(self.config(environment="NEW=1"))
        r = d.ctl("update", "--rolling")
        self.assertEqual((r.rc, r.out), (0, Update.SAME))
        self.one_by_one(d)

    def test_update_that_fails_leaves_the_rest(self):
        d = self.three()
        before = pids(d)
        d.write("bad", "")
        d.configure(self.config(environment="NEW=1"))
        r = d.ctl("update", "--rolling")
        self.assertNotEqual(r.rc, 0)
        self.assertRegex(r.out + r.err, r"\bg:b\b")
        after = pids(d)
        self.assertNotIn(after["a"], (0, before["a"]))
        self.assertEqual(after["c"], before["c"])
        self.assertEqual(d.state("g:c"), "RUNNING")

    def test_plain_restart_is_as_ever(self):
        d = self.three()
        r = d.ctl("restart", "g:a", "g:c")
        self.assertEqual((r.rc, r.out), (0, "g:a: stopped\ng:c: stopped\ng:a: started\ng:c: started\n"))
