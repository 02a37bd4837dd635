"""What configuration files and programs found in public showed: each passes on the real Supervisor 4.2.5."""

import os
import re
import resource
import socket
import time

from harness import Case, cases, free_port, wait_until


def show(command, **options):
    options = {"command": command, "startsecs": 0, "autorestart": "false", **options}
    return "[program:a]\n%s\nstdout_logfile=@DIR@/a.out\n" % "\n".join("%s=%s" % kv for kv in options.items())


class Environment(Case):
    @cases(
        percent_of_the_daemon=('environment=V="100%%%%"', "", "100%"),
        two_backslashes=("", r'V="^a\\.example$"', r"^a\\.example$"),
        quotes_in_quotes=("", "V='\"x\"'", "x"),
        trailing_backslash=("", 'V="C:\\data\\",W="rw"', "C:\\data\\"),
    )
    def test_value(self, daemon, program, want):
        d = self.daemon(
            show("/usr/bin/printenv V", **({"environment": program} if program else {})), supervisord=daemon
        )
        wait_until(lambda: d.read("a.out"), what="output")
        self.assertEqual(want + "\n", d.read("a.out"))

    def test_locale_of_a_daemon_without_one(self):
        d = self.daemon(show("/usr/bin/locale charmap"), start=False)
        plain = {k: v for k, v in d.environ().items() if k != "LANG" and not k.startswith("LC_")}
        d.environ = lambda: plain
        d.start()
        wait_until(lambda: d.read("a.out"), what="output")
        self.assertEqual("UTF-8\n", d.read("a.out"))

    def test_broken_pipe_is_an_error_not_a_signal(self):
        d = self.daemon(
            show("@DIR@/p"),
            scripts={"p": "#!/bin/bash\n(sleep 0.3; exec /bin/echo x; ) 2>/dev/null | true\necho ${PIPESTATUS[0]}\n"},
        )
        wait_until(lambda: d.read("a.out"), what="output")
        self.assertEqual("1\n", d.read("a.out"))


class Limits(Case):
    def soft(self, soft, hard, **kw):
        def limit():
            resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))

        d = self.daemon(show("/bin/sh -c 'ulimit -Sn'"), preexec=limit, **kw)
        wait_until(lambda: d.read("a.out"), what="output")
        return int(d.read("a.out"))

    def test_minfds_never_lowers(self):
        self.assertEqual(3000, self.soft(3000, 3000, supervisord="minfds=1500"))

    def test_default_raises_a_low_limit(self):
        self.assertEqual(1024, self.soft(512, 2048))

    def test_groups_of_a_user_once(self):
        if os.getuid():
            self.skipTest("needs root")
        d = self.daemon(show("/usr/bin/id -G", user="nobody"), start=False)
        os.chmod(d.dir, 0o755)
        d.start()
        wait_until(lambda: d.read("a.out"), what="output")
        groups = d.read("a.out").split()
        self.assertEqual(sorted(set(groups)), sorted(groups))


class Sockets(Case):
    @cases(all_addresses=("0.0.0.0:%d",), star=("*:%d",), port_alone=("%d",))
    def test_ipv4_only(self, form):
        port = free_port()
        self.daemon("[inet_http_server]\nport=%s\n" % (form % port))
        socket.create_connection(("127.0.0.1", port), 5).close()
        with socket.socket(socket.AF_INET6) as s:
            s.settimeout(5)
            self.assertNotEqual(0, s.connect_ex(("::1", port)))

    def test_fastcgi_socket_is_ipv4(self):
        d = self.daemon(
            "[fcgi-program:f]\nsocket=tcp://0.0.0.0:%d\ncommand=@PY@ @DIR@/p.py\nstartsecs=0\nautorestart=false\n"
            "stdout_logfile=@DIR@/a.out\n" % free_port(),
            files={"p.py": "import socket\nprint(socket.socket(fileno=0).family.name, flush=True)\n"},
        )
        wait_until(lambda: d.read("a.out"), what="output")
        self.assertEqual("AF_INET\n", d.read("a.out"))

    def test_log_stream_answers_before_there_is_output(self):
        d = self.daemon("[program:q]\ncommand=/bin/sleep 1000\n", inet=True)
        d.wait_state("q", "RUNNING")
        s = socket.create_connection(("127.0.0.1", d.port), 5)
        self.addCleanup(s.close)
        s.sendall(b"GET /logtail/q HTTP/1.1\r\nHost: localhost\r\n\r\n")
        s.settimeout(5)
        self.assertIn(b"200", s.recv(1000).split(b"\r\n")[0])


class Listeners(Case):
    # the listener and its handler as the pip package supervisor-stdout has them, written anew: the handler runs in the daemon
    RELAY = """import sys
def main():
    while True:
        sys.stdout.write('READY\\n'); sys.stdout.flush()
        head = dict(x.split(':') for x in sys.stdin.readline().split())
        data = sys.stdin.read(int(head['len']))
        sys.stdout.write('RESULT %d\\n%s' % (len(data), data)); sys.stdout.flush()
def event_handler(event, response):
    head, text = response.decode().split('\\n', 1)
    head = dict(x.split(':') for x in head.split())
    for line in text.split('\\n'):
        print(head['processname'], head['channel'], '|', line)
    sys.stdout.flush()
if __name__ == '__main__':
    main()
"""

    def test_output_of_programs_on_the_output_of_the_daemon(self):
        d = self.daemon(
            '[program:web]\ncommand=/bin/sh -c "for i in 1 2 3; do echo request $i; sleep 0.2; done; sleep 100"\nstartsecs=0\n'
            "stdout_events_enabled=true\n[eventlistener:out]\ncommand=@PY@ @DIR@/supervisor_stdout.py\nevents=PROCESS_LOG\n"
            "buffer_size=100\nresult_handler=supervisor_stdout:event_handler\n",
            start=False,
            files={"supervisor_stdout.py": self.RELAY},
        )
        d.env_extra["PYTHONPATH"] = d.dir
        d.start()
        wait_until(lambda: "web stdout | request 3" in d.read("daemon.out"), what="the last line")
        lines = [line for line in d.read("daemon.out").splitlines() if line.startswith("web stdout | request")]
        self.assertEqual(["web stdout | request %d" % i for i in (1, 2, 3)], lines)

    def test_rejecting_listener_does_not_spin(self):
        d = self.daemon(
            "[eventlistener:l]\ncommand=@PY@ @DIR@/l.py\nevents=PROCESS_STATE\nbuffer_size=5\n"
            "[program:a]\ncommand=/bin/sleep 1000\nstartsecs=0\n",
            files={
                "l.py": "import sys\nwhile True:\n    sys.stdout.write('READY\\n'); sys.stdout.flush()\n"
                "    h = dict(x.split(':') for x in sys.stdin.readline().split()); sys.stdin.read(int(h['len']))\n"
                "    sys.stdout.write('RESULT 4\\nFAIL'); sys.stdout.flush()\n"
            },
        )
        d.wait_state("a", "RUNNING")
        time.sleep(4)
        self.assertLess(len(d.read("supervisord.log")), 3_000_000)
        self.assertEqual("RUNNING", d.state("a"))


class Files(Case):
    def test_percent_letter_in_a_command(self):
        # Supervisor replaces %s with all of its variables. A space or a quote in one of them would break the command.
        env = {name: "" for name, value in os.environ.items() if not re.fullmatch(r"[\w/.:-]*", value)}
        d = self.daemon(show("/bin/sh -c 'echo up $(date +%s | cut -c1-0)'"), env=env)
        wait_until(lambda: "up" in d.read("a.out"), what="output")
