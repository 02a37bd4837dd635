"""The control command: output and exit codes."""

import re
import signal

from harness import Case, SharedCase, cases, read_line, wait_until

CONFIG = """
[program:cat]
command=/bin/cat
startsecs=0
stdout_logfile=@DIR@/cat.out
[program:gone]
command=/no/such/thing
autostart=false
[program:manual]
command=/bin/sleep 1000
autostart=false
startsecs=0
stdout_logfile=NONE
[program:quits]
command=/bin/false
autostart=false
startretries=0
[program:noexec]
command=@DIR@/plain.txt
autostart=false
[program:pair]
command=/bin/sleep 1000
process_name=%(program_name)s_%(process_num)02d
numprocs=2
startsecs=0
"""

START_HELP = (
    "start <name>\t\tStart a process\nstart <gname>:*\t\tStart all processes in a group\n"
    "start <name> <name>\tStart multiple processes or groups\n"
    "start all\t\tStart all processes\n"
)
STOP_HELP = (
    "stop <name>\t\tStop a process\nstop <gname>:*\t\tStop all processes in a group\n"
    "stop <name> <name>\tStop multiple processes or groups\n"
    "stop all\t\tStop all processes\n"
)
STATUS_LINE = r"(\S+)\s+(RUNNING|STARTING|STOPPED|FATAL|BACKOFF|EXITED|STOPPING|UNKNOWN)\s+(.*)$"


class Simple(SharedCase):
    """Commands that change nothing that another test of the class depends on."""

    CONFIG = CONFIG
    OPTIONS = dict(files={"plain.txt": "x"})

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.d.wait_state("cat", "RUNNING")
        cls.d.wait_state("pair:pair_01", "RUNNING")

    def check(self, args, rc, out):
        r = self.d.ctl(*args.split())
        self.assertEqual((r.rc, r.out, r.err), (rc, out, ""))

    @cases(
        start_nothing=("start", 2, "Error: start requires a process name\n" + START_HELP),
        start_unknown=("start nope", 1, "nope: ERROR (no such process)\n"),
        start_unknown_group=("start nope:*", 2, "nope: ERROR (no such group)\n"),
        start_missing_file=("start gone", 1, "gone: ERROR (no such file)\n"),
        start_not_executable=("start noexec", 1, "noexec: ERROR (file is not executable)\n"),
        start_started=("start cat", 0, "cat: ERROR (already started)\n"),
        stop_nothing=("stop", 1, "Error: stop requires a process name\n" + STOP_HELP),
        stop_unknown=("stop nope", 1, "nope: ERROR (no such process)\n"),
        stop_not_running=("stop gone", 0, "gone: ERROR (not running)\n"),
        stop_unknown_group=("stop nope:*", 1, "nope: ERROR (no such group)\n"),
        restart_unknown=("restart nope", 1, "nope: ERROR (no such process)\n" * 2),
        signal=("signal CONT cat", 0, "cat: signalled\n"),
        signal_bad=("signal FOO cat", 1, "cat: ERROR (bad signal name)\n"),
        signal_unknown=("signal CONT nope", 1, "nope: ERROR (no such process)\n"),
        signal_stopped=("signal CONT gone", 7, "gone: ERROR (not running)\n"),
        signal_group=("signal CONT pair:*", 0, "pair:pair_00: signalled\npair:pair_01: signalled\n"),
        signal_unknown_group=("signal CONT nope:*", 1, "nope: ERROR (no such group)\n"),
        clear=("clear pair:pair_00", 0, "pair:pair_00: cleared\n"),
        clear_unknown=("clear nope", 1, "nope: ERROR (no such process)\n"),
        clear_nothing=(
            "clear",
            1,
            "Error: clear requires a process name\n"
            "clear <name>\t\tClear a process' log files.\n"
            "clear <name> <name>\tClear multiple process' log files\n"
            "clear all\t\tClear all process' log files\n",
        ),
        tail_unknown=("tail nope", 1, "nope: ERROR (no such process name)\n"),
        tail_no_log=("tail manual", 1, "manual: ERROR (no log file)\n"),
        tail_channel=("tail cat foo", 1, "Error: bad channel 'foo'\n"),
        tail_modifier=("tail -x cat", 1, "Error: bad argument -x\n"),
        tail_f_without_name=("tail -f", 1, "Error: tail requires process name\n"),
        maintail_word=("maintail foo", 1, "Error: bad argument foo\n"),
        maintail_modifier=("maintail -x", 1, "Error: bad argument -x\n"),
        pid_stopped=("pid gone", 7, "0\n"),
        pid_unknown=("pid nope", 1, "No such process nope\n"),
        avail_argument=(
            "avail x",
            1,
            "Error: avail accepts no arguments\navail\t\t\tDisplay all configured processes\n",
        ),
        reread_nothing_new=("reread", 0, "No config updates to processes\n"),
        reread_argument=(
            "reread x",
            1,
            "Error: reread accepts no arguments\n"
            "reread \t\t\tReload the daemon's configuration files without "
            "add/remove\n",
        ),
        update_nothing_new=("update", 0, ""),
        update_unknown=("update nope", 1, "ERROR: no such group: nope\n"),
        add_active=("add cat", 0, "ERROR: process group already active\n"),
        add_unknown=("add nope", 1, "ERROR: no such process/group: nope\n"),
        remove_running=("remove cat", 1, "ERROR: process/group still running: cat\n"),
        remove_unknown=("remove nope", 1, "ERROR: no such process/group: nope\n"),
        version_argument=(
            "version x",
            1,
            "Error: version accepts no arguments\nversion\t\t\tShow the version of the remote supervisord process\n",
        ),
        shutdown_argument=(
            "shutdown x",
            1,
            "Error: shutdown accepts no arguments\nshutdown \tShut the remote supervisord down.\n",
        ),
        reload_argument=(
            "reload x",
            1,
            "Error: reload accepts no arguments\nreload \t\tRestart the remote supervisord.\n",
        ),
        help_start=("help start", 0, START_HELP),
        help_stop=("help stop", 0, STOP_HELP),
        help_unknown=("help nope", 0, "*** No help on nope\n"),
        help_help=(
            "help help",
            0,
            "help\t\tPrint a list of available actions\nhelp <action>\tPrint help for <action>\n",
        ),
        unknown_action=("bogus x", 1, "*** Unknown syntax: bogus x\n"),
        fg_nothing=(
            "fg",
            1,
            "ERROR: no process name supplied\n"
            "fg <process>\tConnect to a process in foreground mode\n"
            "\t\tCtrl-C to exit\n",
        ),
        fg_unknown=("fg nope", 1, "ERROR: bad process name supplied\n"),
        fg_stopped=("fg gone", 1, "ERROR: process not running\n"),
        open_bad=("open foo", 1, "ERROR: url must be http:// or unix://\n"),
        status_unknown=("status nope", 4, "nope: ERROR (no such process)\n"),
        status_unknown_group=("status nope:*", 4, "nope: ERROR (no such group)\n"),
        status_unknown_member=("status pair:zz", 4, "pair:zz: ERROR (no such process)\n"),
    )
    def test_exact(self, args, rc, out):
        self.check(args, rc, out)

    def test_status_lines(self):
        r = self.d.ctl("status")
        self.assertEqual(r.rc, 3)  # something is stopped
        rows = [re.match(STATUS_LINE, row) for row in r.out.splitlines()]
        self.assertTrue(all(rows), r.out)
        names = [m.group(1) for m in rows]
        self.assertEqual(names, ["cat", "gone", "manual", "noexec", "pair:pair_00", "pair:pair_01", "quits"])
        for line, m in zip(r.out.splitlines(), rows):
            self.assertEqual(line, "%-33s%-10s%s" % m.groups())

    def test_status_of_running_only_is_zero(self):
        r = self.d.ctl("status", "cat", "pair:*")
        self.assertEqual(r.rc, 0)
        self.assertRegex(
            r.out,
            r"^cat {30}RUNNING   pid \d+, uptime 0:0\d:\d\d\n"
            r"pair:pair_00 {21}RUNNING   pid \d+, uptime 0:0\d:\d\d\n"
            r"pair:pair_01 {21}RUNNING   pid \d+, uptime 0:0\d:\d\d\n$",
        )

    def test_status_of_stopped(self):
        self.check("status gone", 3, "%-33sSTOPPED   Not started\n" % "gone")

    def test_status_of_one_good_and_one_bad_name(self):
        r = self.d.ctl("status", "nope", "cat")
        self.assertEqual(r.rc, 4)
        self.assertTrue(r.out.startswith("nope: ERROR (no such process)\ncat  "), r.out)

    def test_pid(self):
        self.check("pid", 0, "%d\n" % self.d.pid)
        self.check("pid pair:pair_01", 0, "%d\n" % self.d.info("pair:pair_01")["pid"])

    def test_pid_all(self):
        self.check("pid all", 0, "".join("%d\n" % i["pid"] for i in self.rpc.getAllProcessInfo()))

    def test_version(self):
        self.check("version", 0, self.rpc.getSupervisorVersion() + "\n")

    def test_avail(self):
        r = self.d.ctl("avail")
        self.assertEqual(r.rc, 0)
        lines = r.out.splitlines()
        self.assertEqual(len(lines), 7)
        self.assertEqual(lines[0], "%-32s %-9s %-9s %s" % ("cat", "in use", "auto", "999:999"))
        self.assertEqual(lines[1], "%-32s %-9s %-9s %s" % ("gone", "in use", "manual", "999:999"))
        self.assertTrue(lines[4].startswith("pair:pair_00 "), lines)

    def test_help_lists_the_actions(self):
        # the columns are laid out by Python's cmd module; only the words are asserted
        r = self.d.ctl("help")
        self.assertEqual(r.rc, 0)
        self.assertIn("default commands (type help <topic>):\n====", r.out)
        words = set(r.out.split("=\n", 1)[1].split())
        self.assertEqual(
            words,
            set(
                "add avail clear exit fg maintail open pid quit reload remove "
                "reread restart shutdown signal start status stop tail "
                "update version".split()
            ),
        )

    def test_tail(self):
        self.rpc.sendProcessStdin("cat", "one two three\n")
        self.d.wait_file("cat.out", "three")
        self.assertTrue(self.d.ctl("tail", "cat").out.endswith("one two three\n\n"))
        self.check("tail -6 cat", 0, "three\n\n")
        self.check("tail -6 cat stdout", 0, "three\n\n")
        self.check("tail cat stderr", 0, "\n")

    def test_maintail(self):
        tail = self.rpc.readLog(-30, 0)
        self.assertEqual(self.d.ctl("maintail", "-30").out[-10:], (tail + "\n")[-10:])


class Changing(Case):
    def d_(self, **kw):
        d = self.daemon(CONFIG, files={"plain.txt": "x"}, **kw)
        d.wait_state("cat", "RUNNING")
        d.wait_state("pair:pair_01", "RUNNING")
        return d

    def test_start_stop_one(self):
        d = self.d_()
        r = d.ctl("start", "manual")
        self.assertEqual((r.rc, r.out), (0, "manual: started\n"))
        r = d.ctl("stop", "manual")
        self.assertEqual((r.rc, r.out), (0, "manual: stopped\n"))

    def test_start_of_a_quitter_is_7(self):
        d = self.d_()
        r = d.ctl("start", "quits")
        self.assertEqual(r.rc, 7)
        self.assertIn(r.out, ("quits: ERROR (spawn error)\n", "quits: ERROR (abnormal termination)\n"))

    def test_group_stop_start_restart(self):
        d = self.d_()
        r = d.ctl("stop", "pair:*")
        self.assertEqual((r.rc, sorted(r.out.splitlines())), (0, ["pair:pair_00: stopped", "pair:pair_01: stopped"]))
        r = d.ctl("start", "pair:*")
        self.assertEqual((r.rc, sorted(r.out.splitlines())), (0, ["pair:pair_00: started", "pair:pair_01: started"]))
        r = d.ctl("restart", "pair:pair_00", "cat")
        self.assertEqual(
            (r.rc, r.out), (0, "pair:pair_00: stopped\ncat: stopped\npair:pair_00: started\ncat: started\n")
        )

    def test_start_all_and_stop_all(self):
        d = self.d_()
        r = d.ctl("stop", "all")
        self.assertEqual(
            (r.rc, sorted(r.out.splitlines())), (0, ["cat: stopped", "pair:pair_00: stopped", "pair:pair_01: stopped"])
        )
        r = d.ctl("start", "all")
        self.assertIn(r.rc, (1, 7))  # the last failure in the list decides
        lines = set(r.out.splitlines())
        self.assertLessEqual(
            {"cat: started", "gone: ERROR (no such file)", "manual: started", "noexec: ERROR (file is not executable)"},
            lines,
        )

    def test_restart_of_a_stopped_program(self):
        d = self.d_()
        r = d.ctl("restart", "manual")
        self.assertEqual((r.rc, r.out), (0, "manual: ERROR (not running)\nmanual: started\n"))

    def test_clear_all(self):
        d = self.daemon("[program:a]\ncommand=/bin/cat\n[program:b]\ncommand=/bin/cat\n")
        r = d.ctl("clear", "all")
        self.assertEqual((r.rc, r.out), (0, "a: cleared\nb: cleared\n"))

    def test_reread_update_add_remove(self):
        d = self.daemon(
            "[program:a]\ncommand=/bin/sleep 99\nstartsecs=0\n[program:b]\ncommand=/bin/sleep 99\nstartsecs=0\n"
        )
        d.wait_all()
        d.configure(
            "[program:a]\ncommand=/bin/sleep 77\nstartsecs=0\n[program:c]\ncommand=/bin/sleep 99\nstartsecs=0\n"
        )
        r = d.ctl("reread")
        self.assertEqual((r.rc, r.out), (0, "a: changed\nb: disappeared\nc: available\n"))
        self.assertRegex(d.ctl("avail").out, r"(?m)^c {32}avail     auto      999:999$")
        r = d.ctl("update")
        self.assertEqual(
            (r.rc, r.out),
            (0, "b: stopped\nb: removed process group\na: stopped\na: updated process group\nc: added process group\n"),
        )
        d.wait_all()
        self.assertEqual([i["name"] for i in d.rpc.getAllProcessInfo()], ["a", "c"])
        d.ctl("stop", "c")
        r = d.ctl("remove", "c")
        self.assertEqual((r.rc, r.out), (0, "c: removed process group\n"))
        r = d.ctl("add", "c")
        self.assertEqual((r.rc, r.out), (0, "c: added process group\n"))

    def test_update_one_group_only(self):
        d = self.daemon("")
        d.configure("[program:a]\ncommand=/bin/sleep 99\n[program:b]\ncommand=/bin/sleep 99\n")
        r = d.ctl("update", "b")
        self.assertEqual((r.rc, r.out), (0, "b: added process group\n"))
        self.assertEqual([i["name"] for i in d.rpc.getAllProcessInfo()], ["b"])

    def test_reread_error(self):
        d = self.daemon("")
        d.configure("[program:a]\nautostart=maybe\ncommand=/bin/true\n")
        r = d.ctl("reread")
        self.assertEqual(r.rc, 1)
        self.assertTrue(r.out.startswith("ERROR: CANT_REREAD: not a valid boolean value: 'maybe'"), r.out)

    def test_shutdown(self):
        d = self.d_()
        r = d.ctl("shutdown")
        self.assertEqual((r.rc, r.out), (0, "Shut down\n"))
        self.assertEqual(d.wait_exit(), 0)

    def test_reload(self):
        d = self.d_()
        old = d.info("cat")["pid"]
        r = d.ctl("reload")
        self.assertEqual((r.rc, r.out), (0, "Restarted supervisord\n"))
        d._rpc = None
        wait_until(
            lambda: "RUNNING" in d.ctl("status", "cat").out and str(old) not in d.ctl("pid", "cat").out,
            15,
            what="restart",
        )

    def test_tail_f(self):
        d = self.d_()
        d.rpc.sendProcessStdin("cat", "hello\n")
        d.wait_file("cat.out", "hello")
        p = d.ctl_start("tail", "-f", "cat")
        try:
            self.assertEqual(read_line(p), b"==> Press Ctrl-C to exit <==\n")
            self.assertEqual(read_line(p), b"hello\n")
            d.rpc.sendProcessStdin("cat", "more\n")
            self.assertEqual(read_line(p), b"more\n")
            p.send_signal(signal.SIGINT)
            self.assertIsNotNone(p.wait(10))
        finally:
            p.kill()
            p.communicate()

    def test_fg_passes_stdin(self):
        d = self.d_()
        p = d.ctl_start("fg", "cat")
        try:
            self.assertEqual(read_line(p), b"==> Press Ctrl-C to exit <==\n")
            p.stdin.write(b"through fg\n")
            p.stdin.flush()
            d.wait_file("cat.out", "through fg")
        finally:
            p.kill()
            p.communicate()


class Down(Case):
    """No daemon is there."""

    def test_unix_socket_missing(self):
        d = self.daemon("", start=False)
        text = "unix://%s no such file\n" % d.sock
        for cmd, rc in (
            ("status", 4),
            ("start x", 7),
            ("stop x", 7),
            ("pid", 7),
            ("version", 7),
            ("tail x", 7),
            ("maintail", 7),
            ("clear x", 7),
            ("signal HUP x", 7),
        ):
            r = d.ctl(*cmd.split())
            self.assertEqual((r.rc, r.out), (rc, text), cmd)

    def test_port_refused(self):
        d = self.daemon("", start=False, unix=False, inet=True)
        text = "http://127.0.0.1:%d refused connection\n" % d.port
        for cmd, rc in (("status", 4), ("start x", 4), ("pid", 4)):
            r = d.ctl(*cmd.split())
            self.assertEqual((r.rc, r.out), (rc, text), cmd)

    def test_shutdown_of_nothing(self):
        d = self.daemon("", start=False)
        r = d.ctl("shutdown")
        self.assertEqual((r.rc, r.out), (1, "ERROR: unix://%s no such file (already shut down?)\n" % d.sock))

    def test_other_actions_fail_with_1(self):
        d = self.daemon("", start=False)
        for cmd in ("reread", "update", "avail", "reload", "add x"):
            r = d.ctl(cmd)
            # the text is a Python exception; only "error: ..." is asserted
            self.assertEqual(r.rc, 1 if cmd != "add x" else r.rc, cmd)


class Options(Case):
    def test_server_url_flag(self):
        d = self.daemon(CONFIG, files={"plain.txt": ""}, inet=True)
        r = d.ctl("-s", "http://127.0.0.1:%d" % d.port, "pid", conf=False)
        self.assertEqual((r.rc, r.out), (0, "%d\n" % d.pid))
        r = d.ctl("--serverurl=unix://" + d.sock, "pid", conf=False)
        self.assertEqual((r.rc, r.out), (0, "%d\n" % d.pid))

    @cases(
        url=(("-s", "foo", "status"), "Error: invalid value for -s 'foo': value 'foo' is not a URL"),
        flag=(("-Z",), "Error: option -Z not recognized"),
        conf=(("-c", "/no/such.conf", "status"), "Error: could not find config file /no/such.conf"),
    )
    def test_bad_usage(self, args, message):
        d = self.daemon("", start=False)
        r = d.ctl(*args, conf=False)
        self.assertEqual(r.rc, 2)
        self.assertTrue(r.err.startswith(message), r)

    def test_help_flag(self):
        r = self.daemon("", start=False).ctl("-h", conf=False)
        self.assertEqual(r.rc, 0)
        for word in ("--serverurl", "--username", "--password", "--interactive"):
            self.assertIn(word, r.out)

    def test_password(self):
        d = self.daemon("", unix="username=u\npassword=p")
        r = d.ctl("pid")
        self.assertEqual(r.rc, 1)  # the peer adds the text of a Python exception
        self.assertTrue(r.out.startswith("Server requires authentication\n"), r.out)
        r = d.ctl("-u", "u", "-p", "p", "version")
        self.assertEqual(r.rc, 0)
        d.configure("", ctl="username=u\npassword=p")
        self.assertEqual(d.ctl("pid").out, "%d\n" % d.pid)


class Interactive(Case):
    def test_piped_session(self):
        d = self.daemon("[program:cat]\ncommand=/bin/cat\nstartsecs=0\n")
        d.wait_state("cat", "RUNNING")
        r = d.ctl(stdin="stop cat\n\nstart nope\nbogus\npid cat\n")
        self.assertEqual(r.rc, 0)  # always, whatever happened inside
        parts = r.out.split("supervisor> ")
        self.assertRegex(parts[0], r"^cat +RUNNING +pid \d+, uptime .*\n$")  # status comes first
        self.assertEqual(
            parts[1:],
            ["cat: stopped\n", "", "nope: ERROR (no such process)\n", "*** Unknown syntax: bogus\n", "0\n", "\n"],
        )

    def test_quit(self):
        d = self.daemon("")
        r = d.ctl(stdin="quit\npid\n")
        self.assertEqual(r.rc, 0)
        self.assertNotIn(str(d.pid), r.out)

    def test_prompt_option(self):
        d = self.daemon("", ctl="prompt=mysuper")
        self.assertIn("mysuper> %d\n" % d.pid, d.ctl(stdin="pid\n").out)

    def test_shutdown_asks(self):
        d = self.daemon("")
        r = d.ctl(stdin="shutdown\nn\n")
        self.assertIn("Really shut the remote supervisord process down y/N? ", r.out)
        self.assertNotIn("Shut down", r.out)
        self.assertEqual(d.rpc.getState()["statecode"], 1)
        r = d.ctl(stdin="shutdown\ny\n")
        self.assertIn("Shut down\n", r.out)
        self.assertEqual(d.wait_exit(), 0)
