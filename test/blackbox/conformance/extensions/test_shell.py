"""The control command: patterns, data for scripts, completion, plan, top."""

import fcntl
import json
import os
import pty
import re
import select
import shlex
import struct
import subprocess
import termios
import time

import harness
from harness import PATIENCE, Case, SharedCase, cases, wait_until

SLEEP = "command=/bin/sleep 1000\nstartsecs=0\n"
CONFIG = """
[program:cat]
command=/bin/cat
startsecs=0
[program:a[1]]
%(s)s
[program:a1]
%(s)s
[program:idle]
autostart=false
%(s)s
[program:web]
process_name=%%(program_name)s_%%(process_num)02d
numprocs=3
%(s)s
[program:db]
%(s)s
[program:api]
%(s)s
[group:shop]
programs=db,api
""" % {"s": SLEEP}
ALL = ["a1", "a[1]", "cat", "idle", "shop:api", "shop:db", "web:web_00", "web:web_01", "web:web_02"]


def ok(result, status=0):
    """What a command printed that had nothing to complain of."""
    if result.rc != status or result.err:
        raise AssertionError("the command failed: %r" % result)
    return result.out


class Terminal:
    """A command on a terminal of 40 lines and 120 columns."""

    def __init__(self, argv, env, cwd):
        self.fd, slave = pty.openpty()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 120, 0, 0))
        env = dict(env, TERM="xterm", LC_ALL="C.UTF-8", PS1="$ ", HISTFILE="/dev/null")
        self.popen = subprocess.Popen(
            argv,
            stdin=slave,
            stdout=slave,
            stderr=slave,
            env=env,
            cwd=cwd,
            start_new_session=True,
            preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0),
        )
        os.close(slave)
        self.seen = ""

    def type(self, text):
        os.write(self.fd, text.encode())

    def expect(self, pattern, timeout=PATIENCE):
        """Wait for text that has not been expected before, and forget all up to its end."""
        deadline = time.monotonic() + timeout * harness.SLACK
        while True:
            found = re.search(pattern, self.seen)
            if found:
                self.seen = self.seen[found.end() :]
                return found
            left = deadline - time.monotonic()
            if left <= 0 or not select.select([self.fd], [], [], left)[0]:
                raise harness.Timeout("no %r on the terminal, only %r" % (pattern, self.seen[-500:]))
            try:
                self.seen += os.read(self.fd, 65536).decode("utf-8", "replace")
            except OSError:
                raise AssertionError("the command ended without %r: %r" % (pattern, self.seen[-500:]))

    def close(self):
        self.popen.kill()
        self.popen.wait()
        os.close(self.fd)


class Looking(SharedCase):
    CONFIG = CONFIG
    OPTIONS = dict(supervisord="identifier=box1")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        wait_until(
            lambda: [i["name"] for i in cls.d.rpc.getAllProcessInfo() if i["statename"] != "RUNNING"] == ["idle"],
            what="all but one to run",
        )

    def names(self, *args, status=0):
        return [line.split()[0] for line in ok(self.d.ctl("status", *args), status).splitlines()]

    @cases(
        start=(["web*"], "web:web_0[012]"),
        end=(["*_0[12]"], "web:web_0[12]"),
        one=(["web:web_0?"], "web:web_0[012]"),
        group_part=(["shop:a*"], "shop:api"),
        whole_name=(["*c*t*"], "cat"),
        twice=(["web:*", "*_00"], "web:web_0[012]"),
        less=(["web:*", "!*_01"], "web:web_0[02]"),
        less_first=(["!*_01", "web:*"], "web:web_0[02]"),
        itself_first=(["a[1]"], r"a\[1\]"),
    )
    def test_patterns(self, args, want):
        self.assertEqual(self.names(*args), [n for n in ALL if re.fullmatch(want, n)])

    def test_all_but(self):
        self.assertEqual(self.names("!web:*", "!idle"), ["a1", "a[1]", "cat", "shop:api", "shop:db"])

    @cases(
        status=(["status", "eb_0*"], 4, "eb_0*: ERROR (no such process)\n"),
        stop=(["stop", "zz*"], 1, "zz*: ERROR (no such process)\n"),
        group=(["status", "nope:*"], 4, "nope: ERROR (no such group)\n"),
        plain=(["status", "web_00"], 4, "web_00: ERROR (no such process)\n"),
    )
    def test_what_matches_nothing_is_as_unknown_as_ever(self, args, status, out):
        r = self.d.ctl(*args)
        self.assertEqual((r.rc, r.out, r.err), (status, out, ""))

    def test_pid_and_signal_take_patterns(self):
        pids = [i["pid"] for i in self.rpc.getAllProcessInfo() if i["group"] == "web"]
        self.assertEqual(ok(self.d.ctl("pid", "web*")), "".join("%d\n" % p for p in pids))
        self.assertEqual(ok(self.d.ctl("signal", "CONT", "*_01", "c*")), "cat: signalled\nweb:web_01: signalled\n")

    def test_status_as_data(self):
        rows = json.loads(ok(self.d.ctl("status", "-o", "json"), 3))  # 3 as ever: one is stopped
        infos = self.rpc.getAllProcessInfo()
        self.assertEqual([r["name"] for r in rows], [i["name"] for i in infos])
        for row, info in zip(rows, infos):
            self.assertEqual(
                {k: row.get(k) for k in ("group", "pid", "statename", "start", "logfile")},
                {k: info[k] for k in ("group", "pid", "statename", "start", "logfile")},
            )
            self.assertEqual((row["node"], row["restarts"], row["flapping"]), ("box1", 0, False))
        cat = json.loads(ok(self.d.ctl("status", "cat", "-o", "json")))[0]
        self.assertEqual(set(cat), set(rows[0]))
        self.assertGreater(cat["memory"], 100000)
        self.assertBetween(0, cat["cpu"], 100)

    def test_data_and_complaints_are_apart(self):
        r = self.d.ctl("status", "nope", "cat", "-o", "json")
        self.assertEqual((r.rc, r.err), (4, "nope: ERROR (no such process)\n"))
        self.assertEqual([p["name"] for p in json.loads(r.out)], ["cat"])

    def test_avail_and_version_as_data(self):
        self.assertEqual(json.loads(ok(self.d.ctl("avail", "-o", "json"))), self.rpc.getAllConfigInfo())
        self.assertEqual(json.loads(ok(self.d.ctl("version", "-o", "json"))), self.rpc.getSupervisorVersion())

    def test_wide(self):
        lines = ok(self.d.ctl("status", "-o", "wide", "cat", "web:*")).splitlines()
        self.assertEqual(lines[0].split(), "NODE NAME STATE PID CPU MEMORY RESTARTS DESCRIPTION".split())
        self.assertEqual(len(lines), 5)
        self.assertEqual(lines[1].split()[:4], ["box1", "cat", "RUNNING", str(self.d.info("cat")["pid"])])

    def test_without_flags_all_is_as_ever(self):
        r = self.d.ctl("status")
        self.assertEqual(r.rc, 3)
        self.assertEqual([line.split()[0] for line in r.out.splitlines()], ALL)
        self.assertRegex(r.out, r"(?m)^cat {30}RUNNING   pid \d+, uptime 0:0\d:\d\d$")
        keys = {
            "description",
            "exitstatus",
            "group",
            "logfile",
            "name",
            "now",
            "pid",
            "spawnerr",
            "start",
            "state",
            "statename",
            "stderr_logfile",
            "stdout_logfile",
            "stop",
        }
        self.assertEqual(set(self.d.info("cat")), keys)

    def test_completion_in_bash(self):
        ok(self.d.ctl("completion", "bash", conf=False))
        command = " ".join(shlex.quote(w) for w in harness.SUPERVISORCTL)
        self.d.script("bin/supervisorctl", 'exec %s "$@"\n' % command)
        env = self.d.environ()
        env["PATH"] = self.d.path("bin") + ":" + env["PATH"]
        t = Terminal(["bash", "--norc", "--noprofile", "-i"], env, self.d.dir)
        self.addCleanup(t.close)
        t.type('source <(supervisorctl completion bash); echo re""ady\n')
        t.expect("ready\r")
        for typed, name in (("pid ca\t", "cat"), ("pi\t shop:d\t", "shop:db")):
            t.type("supervisorctl -c supervisord.conf %s\n" % typed)
            t.expect(r"[\r\n]%d\r" % self.d.info(name)["pid"])

    @cases(zsh=("zsh", "#compdef supervisorctl"), fish=("fish", "complete "))
    def test_completion_scripts(self, shell, word):
        out = ok(self.d.ctl("completion", shell, conf=False))
        self.assertIn(word, out)
        self.assertIn("supervisorctl", out)

    def test_completion_for_another_shell(self):
        r = self.d.ctl("completion", "tcsh", conf=False)
        self.assertEqual((r.rc, r.out), (2, ""), r)
        self.assertIn("tcsh", r.err)

    def test_top(self):
        t = Terminal(harness.SUPERVISORCTL + ["-c", self.d.conf, "top"], self.d.environ(), self.d.dir)
        self.addCleanup(t.close)
        t.expect("shop:db")
        t.type("q")
        self.assertEqual(t.popen.wait(10), 0)

    def test_top_without_a_terminal(self):
        out = ok(self.d.ctl("top"))
        for name in ALL:
            self.assertIn(name, out.split())


class Acting(Case):
    def test_stop_and_start_by_pattern(self):
        d = self.daemon(CONFIG)
        d.wait_state("web:web_02", "RUNNING")
        out = ok(d.ctl("stop", "web*", "!*_00"))
        self.assertEqual(sorted(out.splitlines()), ["web:web_01: stopped", "web:web_02: stopped"])
        self.assertEqual(d.state("web:web_00"), "RUNNING")
        out = ok(d.ctl("start", "*_0[12]"))
        self.assertEqual(sorted(out.splitlines()), ["web:web_01: started", "web:web_02: started"])

    def test_a_program_that_comes_up_again_and_again(self):
        d = self.daemon(
            "[program:loop]\ncommand=/bin/sleep 0.3\nstartsecs=0\nautorestart=true\n[program:calm]\n" + SLEEP
        )
        d.wait_all()

        def rows():
            return {r["name"]: (r["flapping"], r["restarts"] >= 3) for r in d.proxy().ops.status()}

        wait_until(lambda: rows()["loop"] == (True, True), what="loop to be called flapping")
        self.assertEqual(rows()["calm"], (False, False))
        self.assertIn("flapping", d.ctl("status", "-o", "wide", "loop").out)

    def change(self, d):
        d.configure(
            "[program:same]\n%s[program:busy]\ncommand=/bin/sleep 77\nstartsecs=0\n"
            "[program:idle]\nautostart=false\ncommand=/bin/sleep 77\nstartsecs=0\n"
            "[program:new]\n%s" % (SLEEP, SLEEP)
        )

    def before(self):
        d = self.daemon(
            "[program:same]\n%s[program:busy]\n%s[program:idle]\nautostart=false\n%s[program:old]\n%s" % ((SLEEP,) * 4),
            supervisord="identifier=box1",
        )
        d.wait_state("old", "RUNNING")
        d.wait_state("busy", "RUNNING")
        return d

    def test_plan(self):
        d = self.before()
        self.assertEqual(json.loads(ok(d.ctl("plan", "-o", "json"))), [])
        self.change(d)
        rows = json.loads(ok(d.ctl("plan", "-o", "json"), 2))
        self.assertEqual(
            {(r["node"], r["name"], r["action"], r["running"]) for r in rows},
            {
                ("box1", "busy", "restart", True),
                ("box1", "idle", "change", False),
                ("box1", "new", "add", False),
                ("box1", "old", "remove", True),
            },
        )
        self.assertEqual([r["options"] for r in rows if r["name"] in ("busy", "idle")], [["command"]] * 2)
        out = ok(d.ctl("plan"), 2)
        self.assertTrue(all(name in out for name in ("busy", "idle", "new", "old")), out)
        # nothing has happened
        self.assertEqual([i["name"] for i in d.rpc.getAllProcessInfo()], ["busy", "idle", "old", "same"])
        self.assertEqual(d.ctl("reread").out, "busy: changed\nidle: changed\nnew: available\nold: disappeared\n")

    def test_plan_of_a_bad_file(self):
        d = self.before()
        bad = d.write("bad.conf", d.read("supervisord.conf") + "[program:x]\ncommand=/bin/true\nautostart=maybe\n")
        r = d.ctl("plan", bad)
        self.assertNotIn("Unknown syntax", r.out)
        self.assertEqual(r.rc, 1, r)
        self.assertIn("maybe", r.out + r.err)
        ok(d.ctl("plan"))
