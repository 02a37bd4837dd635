"""Log files, log methods, log streaming, stdin, capture mode."""

import os
import signal
import time

from harness import Case, SharedCase, cases, read, wait_until

ECHO = """[program:cat]
command=/bin/cat
stdout_logfile=@DIR@/cat.out
stderr_logfile=@DIR@/cat.err
startsecs=0
"""


def prog(name="p", **options):
    options.setdefault("command", "@DIR@/" + name)
    options.setdefault("startsecs", 0)
    options.setdefault("autorestart", "false")
    options.setdefault("stdout_logfile", "@DIR@/out")
    options.setdefault("stderr_logfile", "@DIR@/err")
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in options.items()))


class Reading(SharedCase):
    CONFIG = ECHO + "[program:nolog]\ncommand=/bin/sleep 99\nstdout_logfile=NONE\n"
    TEXT = "0123456789" * 10

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.d.wait_state("cat", "RUNNING")
        cls.d.rpc.sendProcessStdin("cat", cls.TEXT)
        cls.d.wait_file("cat.out", cls.TEXT)

    @cases(
        all=(0, 0, slice(0, None)),
        head=(0, 5, slice(0, 5)),
        middle=(10, 7, slice(10, 17)),
        from_offset=(95, 0, slice(95, None)),
        beyond=(1000, 5, slice(1000, None)),
        over_the_end=(95, 50, slice(95, None)),
        last=(-7, 0, slice(-7, None)),
        last_more_than_all=(-1000, 0, slice(0, None)),
    )
    def test_read_stdout(self, offset, length, where):
        self.assertEqual(self.rpc.readProcessStdoutLog("cat", offset, length), self.TEXT[where])
        self.assertEqual(self.rpc.readProcessLog("cat", offset, length), self.TEXT[where])

    @cases(negative_both=(-5, 3), negative_length=(0, -3))
    def test_read_bad_arguments(self, offset, length):
        self.assertFault(3, "BAD_ARGUMENTS", self.rpc.readProcessStdoutLog, "cat", offset, length)
        self.assertFault(3, "BAD_ARGUMENTS", self.rpc.readLog, offset, length)

    def test_read_stderr_empty(self):
        self.assertEqual(self.rpc.readProcessStderrLog("cat", 0, 0), "")

    def test_read_without_log_file(self):
        self.assertFault(20, "NO_FILE", self.rpc.readProcessStdoutLog, "nolog", 0, 10)

    @cases(
        fits_exactly=(0, 100, 0, False),
        more_than_all=(0, 500, 0, False),
        tail_end=(90, 10, 90, False),
        at_the_end=(100, 10, 100, False),
        overflow=(0, 10, 90, True),
        overflow_from_middle=(20, 30, 70, True),
    )
    def test_tail_stdout(self, offset, length, start, overflow):
        self.assertEqual(self.rpc.tailProcessStdoutLog("cat", offset, length), [self.TEXT[start:], 100, overflow])

    def test_tail_zero_length(self):
        self.assertEqual(self.rpc.tailProcessStdoutLog("cat", 0, 0), ["", 100, True])

    def test_tail_beyond_the_end(self):
        self.assertEqual(self.rpc.tailProcessLog("cat", 500, 10), ["", 100, False])

    def test_tail_without_log_file(self):
        self.assertEqual(self.rpc.tailProcessStdoutLog("nolog", 5, 10), ["", 0, False])

    def test_main_log(self):
        whole = self.rpc.readLog(0, 0)
        self.assertIn("supervisord started with pid %d" % self.d.pid, whole)
        self.assertEqual(self.rpc.readMainLog(0, 20), whole[:20])
        self.assertEqual(len(self.rpc.readLog(-10, 0)), 10)

    def test_main_log_line_format(self):
        for line in self.rpc.readLog(0, 0).splitlines():
            self.assertRegex(
                line,
                r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3} "
                r"(CRIT|ERRO|WARN|INFO) ",
            )


class Clearing(Case):
    def test_clear_process_logs(self):
        d = self.daemon(ECHO)
        d.wait_state("cat", "RUNNING")
        d.rpc.sendProcessStdin("cat", "before\n")
        d.wait_file("cat.out", "before")
        self.assertIs(d.rpc.clearProcessLogs("cat"), True)
        self.assertEqual(d.read("cat.out"), "")
        d.rpc.sendProcessStdin("cat", "after\n")
        d.wait_file("cat.out", "after")
        self.assertEqual(d.read("cat.out"), "after\n")
        self.assertIs(d.rpc.clearProcessLog("cat"), True)

    def test_clear_all(self):
        d = self.daemon(ECHO + prog("b", command="/bin/cat", priority=1))
        d.wait_all()
        for n in ("cat", "b"):
            d.rpc.sendProcessStdin(n, "x\n")
        d.wait_file("cat.out", "x")
        d.wait_file("out", "x")
        self.assertEqual(
            d.rpc.clearAllProcessLogs(),
            [
                {"name": "b", "group": "b", "status": 80, "description": "OK"},
                {"name": "cat", "group": "cat", "status": 80, "description": "OK"},
            ],
        )
        self.assertEqual((d.read("cat.out"), d.read("out")), ("", ""))

    def test_clear_log(self):
        d = self.daemon(ECHO)
        d.wait_state("cat", "RUNNING")
        self.assertIs(d.rpc.clearLog(), True)
        text = d.rpc.readLog(0, 0)
        self.assertNotIn("started with pid", text)

    def test_clear_log_without_a_file(self):
        d = self.daemon(ECHO)
        d.wait_log("success: cat")  # A later line could create the file again.
        os.remove(d.log)
        self.assertFault(20, "NO_FILE", d.rpc.clearLog)

    def test_read_log_without_a_file(self):
        d = self.daemon(ECHO)
        d.wait_log("success: cat")  # A later line could create the file again.
        os.remove(d.log)
        self.assertFault(20, "NO_FILE: " + d.log, d.rpc.readLog, 0, 0)


class Files(Case):
    def test_rotation_and_backups(self):
        d = self.daemon(
            prog(stdout_logfile_maxbytes=1000, stdout_logfile_backups=2),
            scripts={"p": 'i=0; while [ $i -lt 60 ]; do printf "%099d\\n" $i; i=$((i+1)); sleep 0.02; done\n'},
        )
        d.wait_state("p", "EXITED", 20)
        names = sorted(n for n in os.listdir(d.dir) if n.startswith("out"))
        self.assertEqual(names, ["out", "out.1", "out.2"])
        # a write is never split over two files, so a backup may be a little larger
        for n in ("out.1", "out.2"):
            self.assertBetween(1000, os.path.getsize(d.path(n)), 6000)
        self.assertTrue(read(d.path("out.1")) + read(d.path("out")))
        joined = d.read("out.2") + d.read("out.1") + d.read("out")
        numbers = [int(x) for x in joined.split()]
        self.assertEqual(numbers, list(range(numbers[0], 60)))

    def test_rotation_without_backups_truncates(self):
        d = self.daemon(
            prog(stdout_logfile_maxbytes=500, stdout_logfile_backups=0),
            scripts={"p": 'i=0; while [ $i -lt 30 ]; do printf "%099d\\n" $i; i=$((i+1)); sleep 0.02; done\n'},
        )
        d.wait_state("p", "EXITED", 20)
        self.assertEqual([n for n in os.listdir(d.dir) if n.startswith("out")], ["out"])
        self.assertLess(os.path.getsize(d.path("out")), 500)

    def test_maxbytes_zero_never_rotates(self):
        d = self.daemon(prog(stdout_logfile_maxbytes=0), scripts={"p": 'head -c 300000 /dev/zero | tr "\\0" x\n'})
        d.wait_state("p", "EXITED")
        self.assertEqual(os.path.getsize(d.path("out")), 300000)

    def test_log_is_appended_over_restarts(self):
        d = self.daemon(prog(), scripts={"p": "echo run\n"})
        d.wait_state("p", "EXITED")
        d.rpc.startProcess("p", False)
        wait_until(lambda: d.read("out") == "run\nrun\n", what="the second line")

    def test_stdout_and_stderr_are_apart(self):
        d = self.daemon(prog(), scripts={"p": "echo o; echo e >&2\n"})
        d.wait_state("p", "EXITED")
        self.assertEqual((d.read("out"), d.read("err")), ("o\n", "e\n"))

    def test_binary_output_is_kept_byte_for_byte(self):
        data = bytes(range(256)) * 20
        d = self.daemon(prog(command="/bin/cat @DIR@/data"), files={"data": data})
        d.wait_state("p", "EXITED")
        self.assertEqual(d.read("out", "rb"), data)

    def test_output_without_newline_and_last_words(self):
        d = self.daemon(prog(), scripts={"p": "printf abc; printf def >&2; exit 0\n"})
        d.wait_state("p", "EXITED")
        self.assertEqual((d.read("out"), d.read("err")), ("abc", "def"))

    def test_strip_ansi(self):
        d = self.daemon(
            prog(), supervisord="strip_ansi=true", scripts={"p": 'printf "a\\033[31mred\\033[0m\\033[2Kb\\n"\n'}
        )
        d.wait_state("p", "EXITED")
        self.assertEqual(d.read("out"), "aredb\n")

    def test_ansi_is_kept_by_default(self):
        d = self.daemon(prog(), scripts={"p": 'printf "\\033[31mred\\033[0m\\n"\n'})
        d.wait_state("p", "EXITED")
        self.assertEqual(d.read("out"), "\033[31mred\033[0m\n")

    def test_sigusr2_reopens(self):
        d = self.daemon(ECHO)
        d.wait_state("cat", "RUNNING")
        d.rpc.sendProcessStdin("cat", "one\n")
        d.wait_file("cat.out", "one")
        os.rename(d.path("cat.out"), d.path("cat.old"))
        os.rename(d.log, d.path("main.old"))
        d.signal(signal.SIGUSR2)
        wait_until(lambda: os.path.exists(d.path("cat.out")) and os.path.exists(d.log), what="new files")
        d.rpc.sendProcessStdin("cat", "two\n")
        d.wait_file("cat.out", "two")
        self.assertEqual(d.read("cat.old"), "one\n")
        self.assertIn("received SIGUSR2 indicating log reopen request", d.read("main.old"))

    def test_debug_level_copies_output_to_the_main_log(self):
        d = self.daemon(prog(), supervisord="loglevel=debug", scripts={"p": "echo marker-xyz\n"})
        d.wait_state("p", "EXITED")
        self.assertIn("DEBG 'p' stdout output:\nmarker-xyz", d.read("supervisord.log"))

    def test_dev_stdout(self):
        d = self.daemon(
            prog(stdout_logfile="/dev/fd/1", stdout_logfile_maxbytes=0), scripts={"p": "echo to-the-console\n"}
        )
        d.wait_file("daemon.out", "to-the-console")

    def test_main_log_rotation(self):
        d = self.daemon(ECHO, supervisord="logfile_maxbytes=600\nlogfile_backups=1")
        for _ in range(4):
            d.wait_state("cat", "RUNNING")
            d.rpc.stopProcess("cat")
            d.rpc.startProcess("cat")
        self.assertTrue(os.path.exists(d.log + ".1"))
        self.assertFalse(os.path.exists(d.log + ".2"))


class Stdin(Case):
    def test_utf8(self):
        d = self.daemon(ECHO)
        d.wait_state("cat", "RUNNING")
        self.assertIs(d.rpc.sendProcessStdin("cat", "h\u00e9 \u20ac\n"), True)
        d.wait_file("cat.out", "\u20ac")
        self.assertEqual(d.read("cat.out", "rb"), "h\u00e9 \u20ac\n".encode())
        self.assertEqual(d.rpc.readProcessStdoutLog("cat", 0, 0), "h\u00e9 \u20ac\n")

    def test_closed_stdin_is_no_file(self):
        d = self.daemon(prog(), scripts={"p": "exec <&-; > @DIR@/up; sleep 1000\n"})
        d.wait_file("up")
        self.assertFault(20, "NO_FILE: p", d.rpc.sendProcessStdin, "p", "x\n")

    def test_order_of_many_writes(self):
        d = self.daemon(ECHO)
        d.wait_state("cat", "RUNNING")
        for i in range(100):
            d.rpc.sendProcessStdin("cat", "%d\n" % i)
        d.wait_file("cat.out", "99\n")
        self.assertEqual(d.read("cat.out").split(), [str(i) for i in range(100)])


class Tailing(Case):
    def follow(self, d, path):
        c = d.connection(timeout=10)
        self.addCleanup(c.close)
        c.request("GET", path)
        return c.getresponse()

    def test_logtail_streams_new_data(self):
        d = self.daemon(ECHO)
        d.wait_state("cat", "RUNNING")
        d.rpc.sendProcessStdin("cat", "first\n")
        d.wait_file("cat.out", "first")
        r = self.follow(d, "/logtail/cat")
        self.assertEqual(r.status, 200)
        self.assertEqual(r.headers["Content-Type"], "text/plain;charset=utf-8")
        self.assertEqual(r.headers["Transfer-Encoding"], "chunked")
        self.assertEqual(r.read(6), b"first\n")
        d.rpc.sendProcessStdin("cat", "second\n")
        self.assertEqual(r.read(7), b"second\n")

    def test_logtail_starts_1024_bytes_before_the_end(self):
        d = self.daemon(ECHO)
        d.wait_state("cat", "RUNNING")
        text = "".join("%09d\n" % i for i in range(300))
        d.rpc.sendProcessStdin("cat", text)
        d.wait_file("cat.out", "000000299")
        self.assertEqual(self.follow(d, "/logtail/cat").read(1024).decode(), text[-1024:])

    def test_logtail_stderr_and_group_name(self):
        d = self.daemon(prog(), scripts={"p": "echo err >&2; sleep 1000\n"})
        d.wait_file("err", "err")
        self.assertEqual(self.follow(d, "/logtail/p:p/stderr").read(4), b"err\n")

    @cases(unknown=("/logtail/nothing",), channel=("/logtail/cat/stdnone",), group=("/logtail/cat:nothing",))
    def test_logtail_not_found(self, path):
        d = self.daemon(ECHO)
        self.assertEqual(d.post(None, method="GET", path=path)[0], 404)

    def test_mainlogtail(self):
        d = self.daemon(ECHO)
        r = self.follow(d, "/mainlogtail")
        self.assertEqual((r.status, r.headers["Content-Type"]), (200, "text/plain;charset=utf-8"))
        self.assertTrue(r.read(20))
        self.assertEqual(d.post("x", path="/mainlogtail")[0], 400)

    def test_truncation_while_following_harms_nobody(self):
        # the documented "==> File truncated <==" line never arrives from the peer on
        # Python 3 (it breaks the stream instead), so it is not asserted
        d = self.daemon(ECHO)
        d.wait_state("cat", "RUNNING")
        d.rpc.sendProcessStdin("cat", "x" * 50 + "\n")
        d.wait_file("cat.out", "xx")
        self.follow(d, "/logtail/cat").read(51)
        with open(d.path("cat.out"), "w"):
            pass
        time.sleep(0.5)
        self.assertEqual(d.rpc.getState()["statecode"], 1)
        d.rpc.sendProcessStdin("cat", "again\n")
        d.wait_file("cat.out", "again")
        self.assertEqual(self.follow(d, "/logtail/cat").status, 200)


class Capture(Case):
    # the text after the end tag is kept longer than a tag: the peer loses a shorter
    # rest when the program ends
    def test_capture_is_not_logged(self):
        d = self.daemon(
            prog(stdout_capture_maxbytes="1MB"),
            scripts={
                "p": 'printf "before<!--XSUPERVISOR:BEGIN-->hidden<!--XSUPERVISOR:END-->after, and some more text\\n"\n'
            },
        )
        d.wait_state("p", "EXITED")
        self.assertEqual(d.read("out"), "beforeafter, and some more text\n")

    def test_without_capture_the_tags_are_plain_text(self):
        d = self.daemon(prog(), scripts={"p": 'echo "<!--XSUPERVISOR:BEGIN-->x<!--XSUPERVISOR:END-->"\n'})
        d.wait_state("p", "EXITED")
        self.assertEqual(d.read("out"), "<!--XSUPERVISOR:BEGIN-->x<!--XSUPERVISOR:END-->\n")
