"""Upgrade in place: no child, no client and no listener notices that the daemon has become another
image of itself. See docs/cluster/upgrades.md. The binary to upgrade to is a copy of the same file."""

import os
import shutil
import signal
import socket
import threading
import time
import xmlrpc.client

import harness
from harness import PATIENCE, Case, Daemon, cases, named, wait_until

UNKNOWN_METHOD, BAD_ARGUMENTS, NO_FILE, NOT_EXECUTABLE, FAILED, CANT_REREAD = 1, 3, 20, 21, 30, 92

# Writes numbered lines of ten bytes without pause until the file argv[1] exists, says how many there
# are in argv[1].count, and stays. The pieces are odd, so that a line may be cut anywhere.
WRITER = r"""
import os, sys, time
end, n, rest = sys.argv[1], 0, b''
while not os.path.exists(end):
    rest += b''.join(b'%09d\n' % i for i in range(n, n + 777)); n += 777
    while len(rest) > 1234:
        rest = rest[os.write(1, rest[:1234]):]
while rest:
    rest = rest[os.write(1, rest):]
with open(end + '.tmp', 'w') as f: f.write(str(n))
os.rename(end + '.tmp', end + '.count')
while True: time.sleep(1000)
"""


def prog(name="p", kind="program", **options):
    options.setdefault("command", "/bin/sleep 1000")
    options.setdefault("startsecs", 0)
    return "[%s:%s]\n%s\n" % (kind, name, "\n".join("%s=%s" % kv for kv in options.items()))


def numbered(data, count):
    """'' when data is the lines 0 to count-1 of WRITER, else what is wrong first."""
    for start in range(0, count, 100000):
        end = min(start + 100000, count)
        want = b"".join(b"%09d\n" % i for i in range(start, end))
        if data[start * 10 : end * 10] != want:
            for i in range(start, end):
                got = data[i * 10 : i * 10 + 10]
                if got != b"%09d\n" % i:
                    return "line %d of %d is %r" % (i, count, got)
    return "" if len(data) == count * 10 else "%d bytes, not %d" % (len(data), count * 10)


class Own(Daemon):
    """Runs a copy of the binary, self.binary, which a case may replace."""

    def __init__(self, *args, **kw):
        super().__init__(*args, **kw)
        self.binary = self.copy("supvisors")

    def copy(self, name):
        path = self.path(name)
        shutil.copyfile(harness.SUPERVISORD[0], path)
        os.chmod(path, 0o755)
        return path

    def start(self, *args, **kw):
        usual = harness.SUPERVISORD
        harness.SUPERVISORD = [self.binary] + usual[1:]
        try:
            return super().start(*args, **kw)
        finally:
            harness.SUPERVISORD = usual


def ops(d, method, *args):
    """ops.METHOD(*args). A daemon that does not know it fails the case with these words."""
    try:
        return getattr(d.proxy().ops, method)(*args)
    except xmlrpc.client.Fault as fault:
        if fault.faultCode == UNKNOWN_METHOD:
            raise AssertionError("there is no ops.%s" % method) from None
        raise


def done(d, before, timeout=PATIENCE):
    """Wait until a new image has taken over, the one after number `before`."""

    def there():
        info = ops(d, "info")
        assert not info["last_error"], info
        return info["upgrades"] > before

    wait_until(there, timeout, what="the new image")


def upgrade(d, path="", times=1):
    for _ in range(times):
        before = ops(d, "info")["upgrades"]
        assert ops(d, "upgrade", path) is True
        done(d, before)


def upgrade_until(d, predicate, gap, timeout):
    """Upgrade again and again, with less than `gap` seconds between two, until predicate() is true:
    a timer of `gap` seconds that began anew each time would never end."""
    deadline = time.monotonic() + timeout * harness.SLACK
    while not predicate():
        if time.monotonic() > deadline:
            raise AssertionError("a pending timer does not end while upgrades follow each other")
        upgrade(d)
        time.sleep(gap / 8)


def parent(pid):
    with open("/proc/%d/stat" % pid) as f:
        return int(f.read().rsplit(")", 1)[1].split()[1])


def image(d):
    return os.readlink("/proc/%d/exe" % d.pid)


def lasting(info):
    """What must not change of a process while nothing happens to it."""
    return {k: v for k, v in info.items() if k not in ("now", "description")}


class Upgrades(Case):
    def own(self, config="", start=True, **kw):
        d = Own(config, **kw)
        self.addCleanup(d.cleanup)
        return d.start() if start else d


class Children(Upgrades):
    def test_no_line_is_lost_doubled_or_out_of_order(self):
        d = self.own(
            prog(command="@PY@ @DIR@/writer.py @DIR@/end", stdout_logfile="@DIR@/out", stdout_logfile_maxbytes=0),
            files={"writer.py": WRITER},
        )
        d.wait_file("out", "000000001")
        pid = d.info("p")["pid"]
        try:
            upgrade(d, times=3)
        finally:
            d.write("end", "")
        count = int(d.wait_file("end.count"))
        wait_until(lambda: os.path.getsize(d.path("out")) >= count * 10, what="the whole log")
        time.sleep(0.3)
        self.assertEqual(numbered(d.read("out", "rb"), count), "")
        self.assertEqual(d.info("p")["pid"], pid)

    def test_same_pids_same_parent_no_signal(self):
        d = self.own(
            prog(
                command="@PY@ @HELPERS@/stubborn.py @DIR@/up-%(process_num)d",
                numprocs=3,
                process_name="p%(process_num)d",
                stopwaitsecs=1,
            )
        )
        for i in range(3):
            d.wait_file("up-%d" % i, "up")
        before = [lasting(i) for i in d.rpc.getAllProcessInfo()]
        upgrade(d, times=2)
        self.assertEqual([lasting(i) for i in d.rpc.getAllProcessInfo()], before)
        for i, info in enumerate(before):
            self.assertEqual(parent(info["pid"]), d.pid)
            self.assertEqual(d.read("up-%d" % i), "up %d\n" % info["pid"])

    def test_stdin_goes_on(self):
        d = self.own(prog(command="/bin/cat", stdout_logfile="@DIR@/out"))
        pid = d.wait_state("p", "RUNNING")["pid"]
        for i in range(4):
            d.rpc.sendProcessStdin("p", "line %d\n" % i)
            upgrade(d)
        d.rpc.sendProcessStdin("p", "end\n")
        self.assertEqual(d.wait_file("out", "end"), "line 0\nline 1\nline 2\nline 3\nend\n")
        self.assertEqual(d.info("p")["pid"], pid)

    def test_an_end_in_the_middle_is_noticed(self):
        d = self.own(
            prog(
                command='/bin/sh -c "sleep %(process_num)d.3; echo bye; exit %(process_num)d"',
                numprocs=5,
                process_name="p%(process_num)d",
                autorestart="false",
                stdout_logfile="@DIR@/out-%(process_num)d",
            )
        )
        upgrade_until(d, lambda: all(i["statename"] == "EXITED" for i in d.rpc.getAllProcessInfo()), 2, 30)
        self.assertEqual([i["exitstatus"] for i in d.rpc.getAllProcessInfo()], [0, 1, 2, 3, 4])
        self.assertEqual([d.read("out-%d" % i) for i in range(5)], ["bye\n"] * 5)

    def test_automatic_logs_stay(self):
        d = self.own(prog(command="/bin/cat"))
        d.wait_state("p", "RUNNING")
        d.rpc.sendProcessStdin("p", "before\n")
        wait_until(lambda: d.rpc.readProcessStdoutLog("p", 0, 0) == "before\n", what="the log")
        names = sorted(os.listdir(d.childlogdir))
        upgrade(d)
        d.rpc.sendProcessStdin("p", "after\n")
        wait_until(lambda: d.rpc.readProcessStdoutLog("p", 0, 0) == "before\nafter\n", what="the log")
        self.assertEqual(sorted(os.listdir(d.childlogdir)), names)


class Around(Upgrades):
    def test_the_process_itself_stays_as_it_was(self):
        d = self.own(prog())

        def facts():
            with open("/proc/%d/cmdline" % d.pid) as f:
                arguments = f.read().split("\0")[1:]
            return (
                arguments,
                os.readlink("/proc/%d/cwd" % d.pid),
                d.rpc.getPID(),
                d.read("supervisord.pid"),
                os.stat(d.sock).st_ino,
                d.rpc.getState(),
                d.rpc.getIdentification(),
            )

        before = facts()
        started = ops(d, "info")["since"]
        upgrade(d)
        self.assertEqual(facts(), before)
        self.assertGreater(ops(d, "info")["since"], started)
        self.assertTrue(d.alive())

    def test_ten_in_a_row_leave_nothing_behind(self):
        d = self.own(
            prog(numprocs=5, process_name="p%(process_num)d")
            + prog("late", command="@PY@ @HELPERS@/probe.py @DIR@/late", autostart="false")
        )
        d.wait_state("p:p4", "RUNNING")

        def descriptors():
            return len(os.listdir("/proc/%d/fd" % d.pid))

        upgrade(d)
        before = descriptors()
        upgrade(d, times=10)
        self.assertEqual(ops(d, "info")["upgrades"], 11)
        wait_until(lambda: descriptors() <= before + 1, what="no more than %d descriptors" % before)
        children = [int(p) for p in os.listdir("/proc") if p.isdigit() and self.is_child(int(p), d.pid)]
        self.assertEqual(sorted(children), sorted(i["pid"] for i in d.rpc.getAllProcessInfo() if i["pid"]))
        # a child that is started now gets its three streams and nothing else (its own listing is the fourth)
        d.rpc.startProcess("late")
        self.assertEqual([fd for fd, _ in d.probe("late")["fds"] if fd > 3], [])

    @staticmethod
    def is_child(pid, of):
        try:
            return parent(pid) == of
        except (OSError, IndexError):
            return False

    def test_after_privileges_were_dropped(self):
        if os.getuid() != 0:
            self.skipTest("needs root")
        d = self.own(prog(command="/bin/cat", stdout_logfile="@DIR@/out"), start=False, supervisord="user=nobody")
        for path in (d.dir, d.childlogdir):
            os.chmod(path, 0o777)
        d.start()
        pid = d.wait_state("p", "RUNNING")["pid"]
        user = os.stat("/proc/%d" % d.pid).st_uid
        self.assertNotEqual(user, 0)
        upgrade(d, times=2)
        self.assertEqual((d.info("p")["pid"], os.stat("/proc/%d" % d.pid).st_uid), (pid, user))

    def test_a_shutdown_meanwhile_is_carried_out(self):
        d = self.own(prog(command="@PY@ @HELPERS@/tracer.py @DIR@/tr p"))
        d.wait_file("tr", "start")
        self.assertIs(ops(d, "upgrade", ""), True)
        d.signal(signal.SIGTERM)
        self.assertEqual(d.wait_exit(), 0)
        self.assertEqual([line.split()[1] for line in d.read("tr").splitlines()], ["start", "stop", "end"])
        self.assertFalse(os.path.exists(d.pidfile))


class Clients(Upgrades):
    def test_a_client_without_pause_is_never_refused(self):
        d = self.own(prog(), inet=True)
        wrong, answers, longest, end = [], [0, 0], [0], threading.Event()
        question = xmlrpc.client.dumps((), "supervisor.getState")

        def ask(number):
            while not end.is_set():
                start = time.monotonic()
                try:
                    state = d.call_xml(question, inet=bool(number))  # asks once, unlike a proxy
                    if state["statename"] != "RUNNING":
                        wrong.append(state)
                except Exception as e:
                    wrong.append(repr(e))
                answers[number] += 1
                longest[0] = max(longest[0], time.monotonic() - start)

        threads = [threading.Thread(target=ask, args=(n,), daemon=True) for n in (0, 1)]
        for t in threads:
            t.start()
        try:
            upgrade(d, times=5)
        finally:
            end.set()
            for t in threads:
                t.join(40)
        self.assertEqual(wrong, [])
        self.assertGreater(min(answers), 5)
        self.assertLess(longest[0], 10 * harness.SLACK)  # a second by the contract, on a free machine

    def test_a_waiting_call_goes_on_or_is_told_to_try_again(self):
        d = self.own(prog(command="@PY@ @HELPERS@/tracer.py @DIR@/tr p", startsecs=5, autostart="false"))
        answer = []

        def start():
            try:
                answer.append(d.proxy().supervisor.startProcess("p"))
            except xmlrpc.client.ProtocolError as e:
                answer.append((e.errcode, "Retry-After" in e.headers))
            except Exception as e:
                answer.append(repr(e))

        call = threading.Thread(target=start, daemon=True)
        call.start()
        d.wait_file("tr", "start")
        upgrade(d)
        d.wait_state("p", "RUNNING")
        call.join(20)
        self.assertIn(answer, ([True], [(503, True)]))
        self.assertEqual(d.read("tr").count("start"), 1)

    def test_tail_follows_over_an_upgrade(self):
        d = self.own(prog(command="/bin/cat", stdout_logfile="@DIR@/out"))
        d.wait_state("p", "RUNNING")
        d.rpc.sendProcessStdin("p", "before\n")
        d.wait_file("out", "before")
        tail = d.ctl_start("tail", "-f", "p")
        self.addCleanup(tail.communicate)
        self.addCleanup(tail.kill)

        def shown(word):
            line = b"-"
            while word not in line:
                line = harness.read_line(tail)
                self.assertNotEqual(line, b"", "tail -f has ended")

        shown(b"before")
        upgrade(d)
        time.sleep(0.5)
        d.rpc.sendProcessStdin("p", "after\n")
        shown(b"after")

    def test_fcgi_socket_stays_open(self):
        script = (
            "import socket\ns = socket.socket(fileno=0)\nwhile True:\n"
            '    c, _ = s.accept(); c.sendall(b"hello"); c.close()\n'
        )
        d = self.own(
            prog("f", "fcgi-program", command="@PY@ @DIR@/serve.py", socket="unix://@DIR@/f.sock"),
            files={"serve.py": script},
        )
        pid = d.wait_state("f:f", "RUNNING")["pid"]

        def ask():
            with socket.socket(socket.AF_UNIX) as s:
                s.settimeout(20)
                s.connect(d.path("f.sock"))
                return s.recv(5)

        wait_until(lambda: ask() == b"hello", what="the program")
        inode = os.stat(d.path("f.sock")).st_ino
        upgrade(d)
        self.assertEqual((ask(), d.info("f:f")["pid"], os.stat(d.path("f.sock")).st_ino), (b"hello", pid, inode))
        d.rpc.stopProcess("f:f")
        d.rpc.startProcess("f:f")
        self.assertEqual(ask(), b"hello")


class Memory(Upgrades):
    def test_states_times_and_statuses(self):
        d = self.own(
            prog("runs")
            + prog("stopped")
            + prog("never", autostart="false")
            + prog("ended", command='/bin/sh -c "exit 3"', autorestart="false")
            + prog("missing", command="/no/such/file", startretries=0)
        )
        d.wait_state("runs", "RUNNING")
        d.wait_state("stopped", "RUNNING")
        d.rpc.stopProcess("stopped")
        d.wait_state("ended", "EXITED")
        d.wait_state("missing", "FATAL")
        before = [lasting(i) for i in d.rpc.getAllProcessInfo()]
        upgrade(d, times=2)
        self.assertEqual([lasting(i) for i in d.rpc.getAllProcessInfo()], before)

    def test_a_start_goes_on(self):
        d = self.own(prog(startsecs=6))
        start = d.wait_state("p", "STARTING")["start"]
        upgrade_until(d, lambda: d.state("p") == "RUNNING", 6, 40)
        self.assertGreater(time.time() - start, 5)
        self.assertEqual(d.info("p")["start"], start)

    def test_a_stop_goes_on(self):
        d = self.own(prog(command="@PY@ @HELPERS@/stubborn.py @DIR@/up", stopwaitsecs=6))
        d.wait_file("up", "up")
        begin = time.monotonic()
        d.rpc.stopProcess("p", False)
        upgrade_until(d, lambda: d.state("p") == "STOPPED", 6, 40)
        self.assertGreater(time.monotonic() - begin, 5)
        self.assertEqual(d.read("up").count("SIGTERM"), 1)

    def test_tries_are_counted_on(self):
        d = self.own(prog(command="@DIR@/f", startsecs=1, startretries=2), scripts={"f": "echo x >> @DIR@/n; exit 1\n"})
        upgrade_until(d, lambda: d.state("p") == "FATAL", 4, 40)
        self.assertEqual(d.read("n"), "x\n" * 3)

    def test_the_file_waits_for_update(self):
        d = self.own(prog("keep") + prog("change"))
        d.wait_all()
        before = [lasting(i) for i in d.rpc.getAllProcessInfo()]
        d.configure(prog("keep") + prog("change", command="/bin/sleep 2000") + prog("new"))
        upgrade(d)
        self.assertEqual([lasting(i) for i in d.rpc.getAllProcessInfo()], before)
        self.assertEqual(d.rpc.reloadConfig(), [[["new"], ["change"], []]])


class Listeners(Upgrades):
    def test_the_event_in_work_and_the_queue(self):
        d = self.own(
            prog(
                "l",
                "eventlistener",
                events="REMOTE_COMMUNICATION",
                command="@PY@ @HELPERS@/listener.py @DIR@/events hold @DIR@/go",
            )
        )
        d.wait_state("l:l", "RUNNING")
        for i in range(4):
            d.rpc.sendRemoteCommEvent("t", "data-%d." % i)
        d.wait_events(lambda e: len(e) == 1)
        upgrade(d)
        d.rpc.sendRemoteCommEvent("t", "data-4.")
        d.write("go", "")
        events = d.wait_events(lambda e: len(e) >= 5)
        time.sleep(0.5)
        events = d.events()
        self.assertEqual([e["p"].split("\n")[-1] for e in events], ["data-%d." % i for i in range(5)])
        for serial in ("serial", "poolserial"):
            numbers = [int(e["h"][serial]) for e in events]
            self.assertEqual(numbers, list(range(numbers[0], numbers[0] + 5)), serial)
        self.assertEqual(len({e["pid"] for e in events}), 1)

    def test_no_event_tells_of_it(self):
        d = self.own(
            prog(
                "l",
                "eventlistener",
                events="PROCESS_STATE,SUPERVISOR_STATE_CHANGE,PROCESS_GROUP",
                command="@PY@ @HELPERS@/listener.py @DIR@/events ok",
            )
            + prog()
        )
        d.wait_all()
        d.wait_events(
            lambda e: len(named(e, "PROCESS_STATE_RUNNING")) == 2 and named(e, "SUPERVISOR_STATE_CHANGE_RUNNING")
        )
        before = len(d.events())
        upgrade(d)
        d.rpc.stopProcess("p")
        events = d.wait_events(lambda e: named(e, "PROCESS_STATE_STOPPED"))
        self.assertEqual(
            [e["h"]["eventname"] for e in events[before:]], ["PROCESS_STATE_STOPPING", "PROCESS_STATE_STOPPED"]
        )


class Binary(Upgrades):
    def test_replaced_by_rename(self):
        d = self.own(prog())
        os.rename(d.copy("new"), d.binary)  # as package managers do
        inode = os.stat(d.binary).st_ino
        upgrade(d)
        self.assertEqual((image(d), os.stat("/proc/%d/exe" % d.pid).st_ino), (d.binary, inode))

    def test_a_link_is_followed_anew(self):
        d = self.own(prog(), start=False)
        one, two, link = d.copy("one"), d.copy("two"), d.path("current")
        os.symlink(one, link)
        d.binary = link
        d.start()
        self.assertEqual(image(d), one)
        os.symlink(two, link + ".new")
        os.rename(link + ".new", link)
        upgrade(d)
        self.assertEqual(image(d), two)

    def test_to_another_path_and_back(self):
        d = self.own(prog())
        pid = d.wait_state("p", "RUNNING")["pid"]
        other = d.copy("other")
        upgrade(d, other)
        self.assertEqual((image(d), ops(d, "info")["path"]), (other, other))
        upgrade(d)
        self.assertEqual((image(d), d.info("p")["pid"]), (d.binary, pid))

    def test_by_signal(self):
        d = self.own(prog())
        before = ops(d, "info")["upgrades"]
        d.signal(signal.SIGUSR1)
        done(d, before)

    def test_by_command(self):
        d = self.own(prog())
        d.copy("other")
        for arguments, path in ((), d.binary), (("./other",), d.path("other")):  # it runs in d.dir
            result = d.ctl("upgrade", *arguments)
            self.assertRegex(result.out, r"^upgraded: \S+ -> \S+\n$", result)
            self.assertEqual((result.rc, image(d)), (0, path))
        result = d.ctl("upgrade", "/no/such/file")
        self.assertRegex(result.out, r"^upgrade: ERROR \(.+\)\n$", result)
        self.assertEqual((result.rc, image(d)), (1, d.path("other")))


class Refused(Upgrades):
    """The old daemon says why and goes on as if nothing had happened."""

    def refused(self, d, code, path=""):
        pid = d.wait_state("p", "RUNNING")["pid"]
        before, old = ops(d, "info"), image(d)
        with self.assertRaises(xmlrpc.client.Fault) as caught:
            ops(d, "upgrade", path)
        self.assertEqual(caught.exception.faultCode, code, caught.exception.faultString)
        after = ops(d, "info")
        self.assertTrue(after["last_error"])
        self.assertEqual((after["upgrades"], after["since"], image(d)), (before["upgrades"], before["since"], old))
        self.assertEqual((d.info("p")["pid"], d.rpc.getState()["statename"]), (pid, "RUNNING"))
        d.rpc.sendProcessStdin("p", "still here\n")
        d.wait_file("out", "still here\n")
        upgrade(d)  # and a good one is not in its way

    def cat(self):
        return self.own(prog(command="/bin/cat", stdout_logfile="@DIR@/out"))

    @cases(
        missing=(NO_FILE, "@DIR@/missing"),
        relative=(BAD_ARGUMENTS, "supvisors"),
        a_folder=(NOT_EXECUTABLE, "@DIR@/helpers"),
    )
    def test_path(self, code, path):
        d = self.cat()
        self.refused(d, code, d.subst(path))

    def test_not_executable(self):
        d = self.cat()
        os.chmod(d.copy("other"), 0o644)
        self.refused(d, NOT_EXECUTABLE, d.path("other"))

    def test_what_is_not_ours_is_not_even_run(self):
        d = self.cat()
        self.refused(d, FAILED, d.script("other", 'echo "$@" >> @DIR@/ran\nexit 0\n'))
        self.assertEqual(d.read("ran"), "")

    def test_half_a_copy(self):
        d = self.cat()
        other = d.copy("other")
        os.truncate(other, os.path.getsize(other) // 2)
        self.refused(d, FAILED, other)

    def test_what_others_can_write(self):
        d = self.cat()
        os.chmod(d.copy("other"), 0o777)
        self.refused(d, FAILED, d.path("other"))

    def test_bad_configuration(self):
        d = self.cat()
        pid = d.wait_state("p", "RUNNING")["pid"]
        good = d.read("supervisord.conf")
        d.write("supervisord.conf", good + "autorestart=sometimes\n")
        before = ops(d, "info")["upgrades"]
        fault = self.assertFault(CANT_REREAD, None, ops, d, "upgrade", "")
        self.assertIn("sometimes", fault.faultString)
        logged = len(d.read("supervisord.log"))
        d.signal(signal.SIGUSR1)  # the signal has only the log to say it
        wait_until(lambda: "sometimes" in d.read("supervisord.log")[logged:], what="the reason in the log")
        self.assertEqual((ops(d, "info")["upgrades"], d.info("p")["pid"]), (before, pid))
        d.write("supervisord.conf", good)
        upgrade(d)
        self.assertEqual(d.info("p")["pid"], pid)
