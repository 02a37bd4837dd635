"""The logs of many processes as one: merged, filtered, followed."""

import json
import os
import time

from harness import Case, SharedCase, cases, read_line
from waiting import eventually

CONFIG = """
[program:cat]
command=/bin/cat
startsecs=0
stdout_logfile=@DIR@/cat.out
[program:web]
command=@DIR@/both
process_name=%(program_name)s_%(process_num)02d
numprocs=2
startsecs=0
stdout_logfile=@DIR@/web%(process_num)d.out
stderr_logfile=@DIR@/web%(process_num)d.err
[program:mute]
command=/bin/sleep 1000
startsecs=0
stdout_logfile=NONE
"""
# every line that begins with ! goes to stderr
BOTH = 'while read -r line; do case "$line" in !*) echo "$line" >&2;; *) echo "$line";; esac; done\n'
MEMBERS = dict(time=str, node=str, name=str, stream=str, pid=int, text=str)


def ok(result):
    """What a command printed that had nothing to complain of."""
    if result.rc or result.err:
        raise AssertionError("the command failed: %r" % result)
    return result.out


def say(d, name, text, file):
    """One line through a program, which is in its log before this returns."""
    d.rpc.sendProcessStdin(name, text + "\n")
    d.wait_file(file, text + "\n")
    time.sleep(0.02)


class Merged(SharedCase):
    CONFIG = CONFIG
    OPTIONS = dict(scripts={"both": BOTH}, supervisord="identifier=box1")
    SAID = [
        ("cat", "one", "cat.out"),
        ("web:web_00", "two", "web0.out"),
        ("cat", "three", "cat.out"),
        ("web:web_01", "!four", "web1.err"),
        ("web:web_00", "five", "web0.out"),
        ("web:web_01", "six", "web1.out"),
    ]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.d.wait_all()
        for name, text, file in cls.SAID:
            say(cls.d, name, text, file)

    def want(self, keep=lambda name, text: True):
        return "".join("box1 %s | %s\n" % (name, text) for name, text, _ in self.SAID if keep(name, text))

    @cases(
        everything=([], lambda n, t: True),
        group=(["web:*"], lambda n, t: n != "cat"),
        pattern=(["*_0[1-9]", "cat"], lambda n, t: n != "web:web_00"),
        all_but=(["!cat"], lambda n, t: n != "cat"),
        newest=(["-n", "2"], lambda n, t: t in ("five", "six")),
        grep=(["--grep", "^(t|!)"], lambda n, t: t in ("two", "three", "!four")),
        newest_that_match=(["-n", "1", "--grep", "o"], lambda n, t: t == "!four"),
        stderr=(["--stderr"], lambda n, t: t == "!four"),
        stdout=(["--stdout"], lambda n, t: t != "!four"),
        since=(["--since", "1h"], lambda n, t: True),
        until=(["--until", "1h"], lambda n, t: False),
        flags_behind_names=(["cat", "-n", "1"], lambda n, t: t == "three"),
    )
    def test_lines(self, args, keep):
        self.assertEqual(ok(self.d.ctl("logs", *args)), self.want(keep))

    def test_without_prefix(self):
        self.assertEqual(ok(self.d.ctl("logs", "--no-prefix", "web:*")), "two\n!four\nfive\nsix\n")

    def test_with_the_time(self):
        out = ok(self.d.ctl("logs", "-t", "--utc", "cat"))
        self.assertRegex(out, r"\A\d{4}-\d\d-\d\d\S*Z? box1 cat \| one\n")

    def test_as_data(self):
        lines = [json.loads(line) for line in ok(self.d.ctl("logs", "-o", "json")).splitlines()]
        self.assertEqual([(row["name"], row["text"]) for row in lines], [(n, t) for n, t, _ in self.SAID])
        self.assertEqual({k: type(lines[0].get(k)) for k in MEMBERS}, MEMBERS)
        self.assertEqual([row["stream"] for row in lines], ["stdout"] * 3 + ["stderr"] + ["stdout"] * 2)
        self.assertEqual(lines[0]["pid"], self.d.info("cat")["pid"])
        self.assertEqual([row["time"] for row in lines], sorted(row["time"] for row in lines))
        self.assertEqual(self.d.proxy().ops.logs(), lines)

    @cases(text=("", "text/plain", "box1 cat | three\n"), json=("&format=json", "application/x-ndjson", None))
    def test_rest(self, form, kind, want):
        path = "/ops/logs?names=cat&n=1" + form
        status, headers, body = self.d.post(None, path=path, method="GET")
        self.assertEqual((path, status), (path, 200))
        self.assertEqual(headers["Content-Type"].split(";")[0], kind)
        text = body.decode()
        self.assertEqual(text if want else json.loads(text)["text"], want or "three")

    @cases(
        name=(["nope"], 1),
        expression=(["--grep", "(", "cat"], 2),
        number=(["-n", "few"], 2),
        flag=(["--colour-of-money"], 2),
    )
    def test_mistakes(self, args, status):
        r = self.d.ctl("logs", *args)
        if status == 1:
            self.assertEqual((r.rc, r.out), (1, "nope: ERROR (no such process)\n"))
        else:
            self.assertEqual((r.rc, r.out), (2, ""), r)
            self.assertIn(args[1] if len(args) > 1 else args[0], r.err)

    def test_the_files_stay_as_supervisor_writes_them(self):
        self.assertEqual(self.d.read("cat.out"), "one\nthree\n")
        self.assertEqual(self.rpc.readProcessStdoutLog("cat", 0, 0), "one\nthree\n")
        self.assertEqual(sorted(n for n in os.listdir(self.d.dir) if n.startswith("cat")), ["cat.out"])


class Files(Case):
    def test_follow(self):
        d = self.daemon(CONFIG, scripts={"both": BOTH}, supervisord="identifier=box1")
        d.wait_all()
        say(d, "cat", "old", "cat.out")
        p = d.ctl_start("logs", "-f", "cat", "web:*")
        try:
            self.assertEqual(read_line(p), b"box1 cat | old\n")
            say(d, "web:web_01", "new", "web1.out")
            self.assertEqual(read_line(p), b"box1 web:web_01 | new\n")
            d.ctl("restart", "cat")
            d.wait_state("cat", "RUNNING")
            say(d, "cat", "after the restart", "cat.out")
            self.assertEqual(read_line(p), b"box1 cat | after the restart\n")
        finally:
            p.kill()
            p.communicate()

    def test_the_search_covers_rotated_files(self):
        d = self.daemon(
            "[program:cat]\ncommand=/bin/cat\nstartsecs=0\nstdout_logfile=@DIR@/cat.out\n"
            "stdout_logfile_maxbytes=20000\nstdout_logfile_backups=9\n",
            supervisord="identifier=box1",
        )
        d.wait_state("cat", "RUNNING")
        d.rpc.sendProcessStdin("cat", "the needle\n")
        for i in range(40):
            d.rpc.sendProcessStdin("cat", ("%04d %s\n" % (i, "hay" * 30)) * 20)
        eventually(lambda: self.assertEqual(len(ok(d.ctl("logs", "cat", "--since", "1h")).splitlines()), 801))
        self.assertNotIn("needle", d.read("cat.out"))
        self.assertEqual(ok(d.ctl("logs", "--grep", "needle")), "box1 cat | the needle\n")
        self.assertEqual(len(ok(d.ctl("logs", "cat")).splitlines()), 100)

    def test_lines_from_before(self):
        d = self.daemon(
            "[program:cat]\ncommand=/bin/cat\nstartsecs=0\nstdout_logfile=@DIR@/cat.out\n",
            files={"cat.out": "written by another daemon\n"},
            supervisord="identifier=box1",
        )
        d.wait_state("cat", "RUNNING")
        say(d, "cat", "ours", "cat.out")
        self.assertEqual(ok(d.ctl("logs", "--no-prefix")), "written by another daemon\nours\n")
