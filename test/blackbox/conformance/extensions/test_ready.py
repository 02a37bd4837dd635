"""Readiness and liveness: ready_check, alive_check, watchdog. See docs/programs/order-and-health.md."""

import http.server
import os
import threading
import time

from harness import Case, body_of, cases, free_port, pid_alive, run_daemon, wait_until

# Does one thing after the other, then sleeps: wait FILE, say TEXT, notify TEXT, listen PATH, beat FILE
# (WATCHDOG=1 as long as the file is there).
ACTOR = r"""
import os, socket, sys, time
def notify(text):
    name = os.environ.get('NOTIFY_SOCKET')
    if name:
        s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        s.sendto(text.encode(), '\0' + name[1:] if name[0] == '@' else name)
        s.close()
words, kept = iter(sys.argv[1:]), []
for verb in words:
    what = next(words)
    if verb == 'wait':
        while not os.path.exists(what): time.sleep(0.05)
    elif verb == 'say': os.write(1, (what + '\n').encode())
    elif verb == 'notify': notify(what)
    elif verb == 'listen':
        s = socket.socket(socket.AF_UNIX); s.bind(what); s.listen(50); kept.append(s)
    elif verb == 'beat':
        while os.path.exists(what): notify('WATCHDOG=1'); time.sleep(0.2)
time.sleep(100000)
"""
ACT = "@PY@ @DIR@/actor.py "


def program(name="p", command="/bin/sleep 1000", **options):
    rows = dict(command=command, **options)
    return "[program:%s]\n" % name + "".join("%s=%s\n" % row for row in rows.items())


class Door:
    """An HTTP server of the test itself on 127.0.0.1, closed until open()."""

    def __init__(self, case, status=200):
        self.port, self.status, self.server = free_port(), status, None
        case.addCleanup(self.close)

    def open(self):
        door = self

        class Answer(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(door.status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            do_HEAD = do_GET

            def log_message(self, *args):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Answer)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self):
        if self.server:
            self.server.shutdown()
            self.server.server_close()
            self.server = None


class ReadyCase(Case):
    def holds(self, d, name="p", seconds=1.3):
        """The process is STARTING, and still so after a while; returns its info."""
        wait_until(lambda: d.state(name) != "STOPPED", what="the start of " + name)
        end = time.monotonic() + seconds
        while True:
            info = d.info(name)
            self.assertEqual(info["statename"], "STARTING", "must wait until it is ready: %r" % info)
            if time.monotonic() > end:
                return info
            time.sleep(0.1)


class Ready(ReadyCase):
    def test_starting_until_the_port_opens(self):
        door = Door(self)
        url = "tcp://127.0.0.1:%d" % door.port
        d = self.daemon(program(ready_check=url, startsecs=1))
        info = self.holds(d, seconds=2.5)
        self.assertTrue(pid_alive(info["pid"]), info)
        self.assertEqual(info["description"], "waiting for " + url)
        door.open()
        ready = d.wait_state("p", "RUNNING")
        self.assertEqual(ready["pid"], info["pid"])
        self.assertRegex(ready["description"], r"^pid \d+, uptime 0:\d\d:\d\d$")

    def test_ready_before_startsecs(self):
        door = Door(self)
        door.open()
        d = self.daemon(program(ready_check="tcp://127.0.0.1:%d" % door.port, startsecs=600))
        d.wait_state("p", "RUNNING")

    @cases(
        unix=("unix://@DIR@/p.sock", "listen @DIR@/p.sock"),
        command=("/usr/bin/test -e @DIR@/go", ""),
        log=("log:ready in [0-9]+ ms", 'say "web: ready in 12 ms."'),
        notify=("notify", "notify READY=1"),
    )
    def test_kinds(self, check, then):
        d = self.daemon(
            program(command=ACT + "say hello wait @DIR@/go " + then, startsecs=0, ready_check=check),
            files={"actor.py": ACTOR},
        )
        self.holds(d)
        d.write("go", "")
        d.wait_state("p", "RUNNING")

    def test_http_wants_a_good_status(self):
        door = Door(self, 503)
        door.open()
        d = self.daemon(program(ready_check="http://127.0.0.1:%d/health" % door.port, startsecs=0))
        self.holds(d, seconds=2)
        door.status = 204
        d.wait_state("p", "RUNNING")

    def test_a_start_waits_for_it(self):
        d = self.daemon(program(ready_check="/usr/bin/test -e @DIR@/go", startsecs=0, autostart="false"))
        p = d.ctl_start("start", "p")
        try:
            self.holds(d)
            self.assertIsNone(p.poll(), "the command must wait until the program is ready")
            d.write("go", "")
            out, _ = p.communicate(timeout=20)
        finally:
            p.kill()
            p.communicate()
        self.assertEqual((p.returncode, out), (0, b"p: started\n"))

    def test_stop_while_it_is_not_ready(self):
        d = self.daemon(program(ready_check="/usr/bin/test -e @DIR@/go", startsecs=0))
        pid = self.holds(d)["pid"]
        self.assertIs(d.rpc.stopProcess("p"), True)
        self.assertEqual(d.state("p"), "STOPPED")
        self.assertFalse(pid_alive(pid))
        d.write("go", "")
        time.sleep(1.2)
        self.assertEqual(d.state("p"), "STOPPED")

    def test_each_of_numprocs_has_its_own(self):
        d = self.daemon(
            program(
                numprocs=2,
                process_name="p%(process_num)d",
                startsecs=0,
                ready_check="/usr/bin/test -e @DIR@/go%(process_num)d",
            )
        )
        self.holds(d, "p:p0")
        d.write("go1", "")
        d.wait_state("p:p1", "RUNNING")
        self.holds(d, "p:p0")

    def test_events_tell_when_it_is_ready(self):
        d = self.daemon(
            "[eventlistener:l]\ncommand=@PY@ @HELPERS@/listener.py @DIR@/events ok\n"
            "events=PROCESS_STATE\n" + program(ready_check="/usr/bin/test -e @DIR@/go", startsecs=0)
        )

        def names():
            return [e["h"]["eventname"][14:] for e in d.events() if body_of(e).get("processname") == "p"]

        self.holds(d, seconds=1.5)
        wait_until(names, what="the first event")
        self.assertEqual(names(), ["STARTING"])
        d.write("go", "")
        wait_until(lambda: len(names()) > 1, what="the second event")
        self.assertEqual(names(), ["STARTING", "RUNNING"])


class NotReady(ReadyCase):
    def test_timeout_is_a_failed_start(self):
        url = "tcp://127.0.0.1:%d" % free_port()
        d = self.daemon(
            "[eventlistener:l]\ncommand=@PY@ @HELPERS@/listener.py @DIR@/events ok\n"
            "events=PROCESS_STATE\n" + program(command="@DIR@/p", ready_check=url, ready_timeout=3, startretries=1),
            scripts={"p": "echo x >> @DIR@/count\nexec sleep 1000\n"},
        )
        info = d.wait_state("p", "FATAL")
        self.assertIn(url, info["spawnerr"])
        self.assertIn("refused", info["spawnerr"].lower())
        self.assertEqual(info["description"], info["spawnerr"])
        self.assertEqual(d.read("count"), "x\nx\n")  # startretries holds
        self.assertEqual(len(d.children()), 1, "only the listener may be left")
        states = [
            e["h"]["eventname"][14:]
            for e in d.wait_events(lambda all_: any(e["h"]["eventname"].endswith("FATAL") for e in all_))
            if body_of(e).get("processname") == "p"
        ]
        self.assertEqual(states, ["STARTING", "BACKOFF", "STARTING", "BACKOFF", "FATAL"])

    def test_an_end_before_it_is_a_failed_start(self):
        d = self.daemon(
            program(
                command="/bin/true",
                startsecs=0,
                startretries=0,
                autorestart="false",
                ready_check="/usr/bin/test -e @DIR@/go",
            )
        )
        info = d.wait_state("p", ["FATAL", "EXITED"])
        self.assertEqual(
            (info["statename"], info["spawnerr"]), ("FATAL", "Exited too quickly (process log may have details)")
        )


class Alive(Case):
    def start(self, **options):
        """p is RUNNING and alive as long as the file ok is there."""
        options = dict(
            dict(startsecs=0, alive_check="/usr/bin/test -e @DIR@/ok", alive_period=0.3, alive_failures=2), **options
        )
        d = self.daemon(program(**options), files={"ok": "", "actor.py": ACTOR})
        pid = d.wait_state("p", "RUNNING")["pid"]
        time.sleep(1.5)
        self.assertEqual(d.info("p")["pid"], pid, "a program that is alive is left alone")
        return d, pid

    def test_restart(self):
        d, pid = self.start(autorestart="false")
        os.unlink(d.path("ok"))
        wait_until(lambda: d.info("p")["pid"] not in (0, pid), what="the restart by alive_check")
        self.assertFalse(pid_alive(pid))
        d.write("ok", "")
        d.wait_log("stopped: p (terminated by SIGTERM)")  # as by a user

    def test_stop(self):
        d, pid = self.start(alive_action="stop", autorestart="true")
        os.unlink(d.path("ok"))
        d.wait_state("p", "STOPPED")
        time.sleep(1.2)
        self.assertEqual(d.state("p"), "STOPPED")

    def test_names_of_ochinchina(self):
        d = self.daemon(
            program(
                startsecs=0,
                liveness_check_script="/usr/bin/test -e @DIR@/ok",
                liveness_check_period=1,
                liveness_check_failure_threshold=1,
                liveness_check_failure_action="stop",
            ),
            files={"ok": ""},
        )
        d.wait_state("p", "RUNNING")
        os.unlink(d.path("ok"))
        d.wait_state("p", "STOPPED")

    def test_watchdog(self):
        d = self.daemon(
            program(command=ACT + "beat @DIR@/ok", startsecs=2, watchdog_secs=3), files={"ok": "", "actor.py": ACTOR}
        )
        pid = d.wait_state("p", "RUNNING")["pid"]
        time.sleep(4)
        self.assertEqual(d.info("p")["pid"], pid, "it has said WATCHDOG=1 in time")
        with open("/proc/%d/environ" % pid) as f:
            self.assertTrue("WATCHDOG_USEC=3000000" in f.read().split("\0"), "WATCHDOG_USEC must be there")
        os.unlink(d.path("ok"))
        wait_until(lambda: d.info("p")["pid"] not in (0, pid), what="the restart by the watchdog")


class Wrong(Case):
    def test_check_names_every_place(self):
        rows = (
            ("ready_check", "ftp://127.0.0.1/"),
            ("ready_check", "tcp://127.0.0.1"),
            ("ready_check", "log:ready ("),
            ("ready_timeout", "soon"),
            ("alive_check", "log:fine"),
            ("alive_failures", "few"),
            ("alive_action", "explode"),
            ("watchdog_secs", "-2"),
        )
        d = self.daemon("".join(program("p%d" % i, **{key: value}) for i, (key, value) in enumerate(rows)), start=False)
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        text = d.read("supervisord.conf").splitlines()
        for i, (key, value) in enumerate(rows):
            line = text.index("%s=%s" % (key, value)) + 1
            with self.subTest(key=key, value=value):
                self.assertIn("error: %s:%d: [program:p%d] %s: " % (d.conf, line, i, key), r.out)
        self.assertEqual(r.rc, 2)

    def test_reread_names_it_and_keeps_what_was(self):
        d = self.daemon(program(startsecs=0))
        pid = d.wait_state("p", "RUNNING")["pid"]
        d.configure(program(startsecs=0, ready_timeout="soon"))
        line = d.read("supervisord.conf").splitlines().index("ready_timeout=soon") + 1
        fault = self.assertFault(92, None, d.rpc.reloadConfig)
        for part in ("%s:%d" % (d.conf, line), "program:p", "ready_timeout"):
            self.assertIn(part, fault.faultString)
        self.assertEqual(d.info("p")["pid"], pid)

    def test_another_value_is_a_change(self):
        d = self.daemon(program(ready_check="/bin/true"))
        self.assertEqual(d.rpc.reloadConfig(), [[[], [], []]])
        d.configure(program(ready_check="/bin/true 1"))
        self.assertEqual(d.rpc.reloadConfig(), [[[], ["p"], []]])


class Before(Case):
    """Without these options all is as with Supervisor."""

    def test_startsecs_decides_and_nothing_is_told(self):
        d = self.daemon(program(command="@PY@ @HELPERS@/probe.py @DIR@/probe", startsecs=5))
        info = d.wait_state("p", "STARTING")
        self.assertEqual(info["description"], "")
        d.wait_state("p", "RUNNING")
        self.assertGreaterEqual(time.time() - info["start"], 4.9)
        env = d.probe("probe")["env"]
        self.assertEqual([n for n in ("NOTIFY_SOCKET", "WATCHDOG_USEC", "SUPERVISOR_PID") if n in env], [])
