"""Formats, compression, rotation by time and several targets of a program's log."""

import gzip
import json
import os
import re
import socket

from harness import PATIENCE, Case, cases, free_port, run_daemon, wait_until

TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z"
COUNT = 'i=0; while [ $i -lt %d ]; do printf "%%099d\\n" $i; i=$((i+1)); sleep 0.01; done\n'


def prog(**options):
    values = dict(
        command="@DIR@/p", startsecs=0, autorestart="false", stdout_logfile="@DIR@/out", stderr_logfile="@DIR@/err"
    )
    values.update(options)
    return "[program:p]\n%s\n" % "\n".join("%s=%s" % kv for kv in values.items())


class Formats(Case):
    def log(self, script, name="out", **options):
        """What the script leaves in its log."""
        d = self.daemon(prog(**options), scripts={"p": script}, supervisord="identifier=box1")
        d.wait_state("p", "EXITED")
        return d.read(name)

    @cases(default=({},), by_name=({"log_format": "raw"},))
    def test_raw(self, options):
        self.assertEqual(self.log('printf "one\\n\\ntwo"; echo e >&2', **options), "one\n\ntwo")

    def test_time(self):
        text = self.log('printf "one\\n\\ntwo\\n"', log_format="time")
        self.assertRegex(text, r"\A%s one\n%s \n%s two\n\Z" % (TIME, TIME, TIME))

    def test_a_line_in_pieces_gets_one_time(self):
        text = self.log('printf one; sleep 0.3; printf " and"; sleep 0.3; echo " two"', log_format="time")
        self.assertRegex(text, r"\A%s one and two\n\Z" % TIME)

    def test_last_words_without_an_end_of_line(self):
        self.assertRegex(self.log("printf bye", log_format="time"), r"\A%s bye\n\Z" % TIME)

    @cases(stdout=("out", "", "stdout"), stderr=("err", " >&2", "stderr"))
    def test_json(self, file, to, stream):
        text = self.log('echo "say \\"hi\\" <b>"%s; echo $$%s' % (to, to), file, log_format="json")
        self.assertRegex(text, r"\A\{.*\}\n\{.*\}\n\Z")
        first, second = [json.loads(line) for line in text.splitlines()]
        self.assertRegex(first.pop("time"), "^%s$" % TIME)
        self.assertEqual(
            first, dict(node="box1", name="p", stream=stream, pid=int(second["text"]), text='say "hi" <b>')
        )

    def test_events_and_merged_logs_have_the_raw_text(self):
        d = self.daemon(
            prog(log_format="json", stdout_events_enabled="true", command="/bin/cat")
            + "[eventlistener:l]\ncommand=@PY@ @HELPERS@/listener.py @DIR@/events ok\n"
            "events=PROCESS_LOG\n",
            supervisord="identifier=box1",
        )
        d.wait_all()
        d.rpc.sendProcessStdin("p", "as it was\n")
        d.wait_events(lambda es: any(e["p"].endswith("\nas it was\n") for e in es))
        d.wait_file("out", '"as it was"')
        self.assertEqual(d.ctl("logs", "p").out, "box1 p | as it was\n")


class Rotation(Case):
    def test_compressed(self):
        d = self.daemon(
            prog(log_compress="true", stdout_logfile_maxbytes=1000, stdout_logfile_backups=2),
            scripts={"p": COUNT % 60},
            supervisord="identifier=box1",
        )
        d.wait_state("p", "EXITED")

        def names():
            return sorted(n for n in os.listdir(d.dir) if n.startswith("out"))

        wait_until(lambda: names() == ["out", "out.1.gz", "out.2.gz"], what="two compressed files")
        text = ""
        for name in ("out.2.gz", "out.1.gz"):
            with gzip.open(d.path(name), "rt") as f:
                text += f.read()
        text += d.read("out")
        numbers = [int(x) for x in text.split()]
        self.assertEqual(numbers, list(range(numbers[0], 60)))
        self.assertEqual(d.ctl("logs", "--no-prefix", "--since", "1h").out, text)

    def test_at_a_time(self):
        """Each minute, with rotation by size switched off. An empty file stays."""
        d = self.daemon(prog(log_rotate_at="* * * * *", stdout_logfile_maxbytes=0, command="/bin/cat"))
        d.wait_state("p", "RUNNING")
        d.rpc.sendProcessStdin("p", "before\n")
        d.wait_file("out.1", "before", 65)
        d.rpc.sendProcessStdin("p", "after\n")
        d.wait_file("out", "after")
        self.assertEqual((d.read("out.1"), d.read("out")), ("before\n", "after\n"))
        self.assertEqual([n for n in os.listdir(d.dir) if n.startswith("err.")], [])


class Targets(Case):
    def test_a_file_and_the_console(self):
        d = self.daemon(prog(stdout_logfile="@DIR@/out, /dev/stdout"), scripts={"p": "echo both\n"})
        d.wait_file("daemon.out", "both")
        d.wait_file("out", "both")
        self.assertEqual(d.rpc.readProcessStdoutLog("p", 0, 0), "both\n")
        self.assertEqual(d.read("out"), "both\n")

    def test_two_files_in_json(self):
        d = self.daemon(prog(stdout_logfile="@DIR@/out,@DIR@/copy", log_format="json"), scripts={"p": "echo both\n"})
        d.wait_file("copy", '"both"')
        d.wait_file("out", '"both"')
        self.assertEqual(d.read("copy"), d.read("out"))

    def test_a_syslog_server(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
            server.bind(("127.0.0.1", free_port()))
            server.settimeout(PATIENCE)
            target = "@DIR@/out,syslog@udp:127.0.0.1:%d" % server.getsockname()[1]
            d = self.daemon(prog(stdout_logfile=target, log_format="time"), scripts={"p": "echo to the server\n"})
            try:
                message = server.recv(4096).decode().rstrip("\n")
            except socket.timeout:
                self.fail("nothing came to the server")
        self.assertRegex(message, r"^<\d+>1 \S+ \S+ p \S+ \S+ (-|\[.*\]) \ufeff?to the server$")
        d.wait_file("out", " to the server\n")

    def test_a_comma_in_a_name_stays_one(self):
        d = self.daemon(prog(stdout_logfile="@DIR@/a,b"), scripts={"p": "echo one file\n"})
        d.wait_file("a,b", "one file")


class Wrong(Case):
    @cases(
        format=("log_format", "xml"),
        compress=("log_compress", "perhaps"),
        word=("log_rotate_at", "sometimes"),
        cron=("log_rotate_at", "61 * * * *"),
        port=("stdout_logfile", "syslog@127.0.0.1:many"),
    )
    def test_value(self, option, value):
        d = self.daemon("", start=False)
        d.configure(prog(**{option: value, "command": "/bin/true"}))
        r = run_daemon(d)
        self.assertEqual(r.rc, 2, r)
        self.assertTrue(re.search(r"\b%s\b" % option, r.err) and value in r.err, r.err)
        self.assertIn("program:p", r.err)
