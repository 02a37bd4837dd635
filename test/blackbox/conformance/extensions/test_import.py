"""`supvisors import` reads files of other tools, and the daemon runs its output. See docs/migrate/import.md."""

import configparser
import json
import os
import re
import socket
import subprocess

from harness import PY, Case, cases, free_port, read, run_daemon, wait_until

PROBE = "@PY@ @HELPERS@/probe.py @DIR@/%s"  # writes what it sees of itself to a file
UNIT = "[Unit]\nDescription=The shop\nAfter=network.target\n\n[Service]\n%s\n\n[Install]\nWantedBy=multi-user.target\n"


class Import(Case):
    def command(self, *args, status=(0, 1)):
        r = run_daemon(self.d, ["import", *args], conf=False)
        if "positional arguments are not supported" in r.err:
            self.fail("there is no command import")
        self.assertIn(r.rc, status, r)
        return r

    def convert(self, files, *names, scripts=None, **kw):
        """Imports some files, or the first of them."""
        self.d = self.daemon(start=False, files=files, scripts=scripts)
        return self.command(*(self.d.path(name) for name in names or list(files)[:1]), **kw)

    def load(self, text, more="", start=True):
        """The node with a configuration that includes the text."""
        self.d.configure(text + "\n" + more)
        r = run_daemon(self.d, ["check", "-c", self.d.conf], conf=False)
        self.assertNotIn("error: ", r.out)
        return self.d.start() if start else self.d

    def run_it(self, files, *names, more="", **kw):
        return self.load(self.convert(files, *names, **kw).out, more)

    def options(self, text, program):
        """What the text says of a program."""
        ini = configparser.RawConfigParser(strict=False, delimiters="=", inline_comment_prefixes=(";", "#"))
        ini.read_string(text)
        self.assertIn("program:" + program, ini.sections())
        return dict(ini["program-default"] if ini.has_section("program-default") else {}, **ini["program:" + program])

    def config(self, name):
        (found,) = (c for c in self.d.rpc.getAllConfigInfo() if c["name"] == name)
        return found

    def names(self):
        return sorted("%(group)s:%(name)s" % i for i in self.d.rpc.getAllProcessInfo())


class Procfile(Import):
    def test_programs(self):
        """The plainest one, which has an exact counterpart."""
        d = self.run_it(
            {"shop/Procfile": "web: %s\n\n# a comment\nworker: /bin/sleep 1000\n" % (PROBE % "web")}, status=(0,)
        )
        self.assertEqual(["shop:web", "shop:worker"], self.names())
        d.wait_all("RUNNING")
        self.assertEqual(d.path("shop"), d.probe("web")["cwd"])

    @cases(foreman=("", ["5000", "5100"]), env=("PORT=3000\n", ["3000", "3100"]))
    def test_ports(self, env, want):
        d = self.run_it(
            {"shop/Procfile": "web: %s\nworker: %s\n" % (PROBE % "web", PROBE % "worker"), "shop/.env": env}
        )
        self.assertEqual(want, [d.probe(name)["env"]["PORT"] for name in ("web", "worker")])

    def test_env_stays_where_it_is(self):
        r = self.convert(
            {"shop/Procfile": "web: " + PROBE % "web", "shop/.env": 'DB_PASSWORD="s3cret word"\nMODE=test\n'}
        )
        self.assertNotIn("s3cret", r.out)
        env = self.load(r.out).probe("web")["env"]
        self.assertEqual(("s3cret word", "test"), (env["DB_PASSWORD"], env["MODE"]))

    @cases(
        variable=('echo "port $PORT" > out',),
        pipe=("echo one | tr o 0 > out",),
        assignment=("MODE=test sh -c 'echo $MODE' > out",),
        chain=("cd sub && echo *.txt > ../out",),
        quotes=('echo "it\'s" \'a "b"\' > out',),
        percent=("printf '%d%%\\n' 50 > out",),
        two=("(echo one ; echo two) > out",),
        plain_quotes=("sh -c \"echo '$PORT' > out\"",),
        comment=("echo '#1' > out # the result",),
    )
    def test_shell_line(self, line):
        """The same as a shell makes of it."""
        d = self.run_it({"shop/Procfile": "web: %s\n" % line, "shop/sub/a.txt": "", "want/sub/a.txt": ""})
        subprocess.run(["/bin/sh", "-c", line], cwd=d.path("want"), env=dict(d.environ(), PORT="5000"), check=True)
        self.assertTrue(d.read("want/out"))
        wait_until(
            lambda: d.read("shop/out") == d.read("want/out"),
            what="%r, not %r" % (d.read("want/out"), d.read("shop/out")),
        )

    def test_stop_ends_all_of_a_line(self):
        d = self.run_it({"shop/Procfile": "web: sleep 1001 | sleep 1002\n"})

        def sleeping():
            return [pid for pid in d.children() if read("/proc/%d/cmdline" % pid).startswith("sleep\0")]

        wait_until(lambda: len(sleeping()) == 2, what="both")
        d.rpc.stopProcess("shop:web")
        wait_until(lambda: not sleeping(), what="the end of both")

    def test_two_with_the_same_names(self):
        self.run_it(
            {"shop/Procfile": "web: /bin/sleep 1000\n", "blog/Procfile": "web: /bin/sleep 1001\n"},
            "shop/Procfile",
            "blog/Procfile",
        )
        self.assertEqual(["blog:web", "shop:web"], self.names())
        found = sorted(self.d.rpc.getAllConfigInfo(), key=lambda c: c["group"])
        self.assertEqual(["1001", "1000"], [c["command"].split()[-1].strip("\"'") for c in found])


class Systemd(Import):
    def unit(self, text, files=(), **kw):
        return self.convert(dict({"web.service": UNIT % text}, **dict(files)), **kw)

    def test_what_the_program_sees(self):
        """Words, variables and limits, by systemd.service(5) and systemd.exec(5)."""
        r = self.unit(
            "ExecStart="
            + PROBE % "web"
            + """ "two words" ${BOTH} $BOTH * 100%% $$5 x${MODE}y
WorkingDirectory=@DIR@/sub
Environment="BOTH=a *" MODE=test
Environment=QUOTE=it's
EnvironmentFile=@DIR@/web.env
EnvironmentFile=-@DIR@/missing.env
LimitNOFILE=500:1000
Nice=5
OOMScoreAdjust=500""",
            {"web.env": "# of the shop\nKEY=s3cret\n", "sub/x": ""},
        )
        self.assertNotIn("s3cret", r.out)
        seen = self.load(r.out).probe("web")
        self.assertEqual(["two words", "a *", "a", "*", "*", "100%", "$5", "xtesty"], seen["argv"])
        self.assertEqual((self.d.path("sub"), [500, 1000]), (seen["cwd"], seen["nofile"]))
        self.assertEqual(
            ("a *", "test", "it's", "s3cret"), tuple(seen["env"].get(k) for k in ("BOTH", "MODE", "QUOTE", "KEY"))
        )
        self.assertEqual(5, os.getpriority(os.PRIO_PROCESS, seen["pid"]))
        self.assertEqual("500", read("/proc/%d/oom_score_adj" % seen["pid"]).strip())

    def test_user_and_end(self):
        self.load(self.unit("ExecStart=/bin/sleep 1000\nUser=nobody\nKillSignal=SIGINT\nTimeoutStopSec=1min 5s").out)
        self.assertEqual((65534, 2, 65), tuple(self.config("web")[k] for k in ("uid", "stopsignal", "stopwaitsecs")))

    @cases(always=("Restart=always", True), failure=("Restart=on-failure", "unexpected"), default=("", False))
    def test_restart(self, line, want):
        self.load(self.unit("ExecStart=/bin/sleep 1000\n" + line).out)
        found = self.config("web")
        self.assertEqual(want, found["autorestart"])
        self.assertEqual((90, 15), (found["stopwaitsecs"], found["stopsignal"]))  # systemd's defaults

    def test_delays_and_readiness(self):
        r = self.unit("Type=notify\nExecStart=/bin/sleep 1000\nRestart=always\nRestartSec=500ms\nWatchdogSec=2min")
        found = self.options(r.out, "web")
        self.assertEqual("notify", found["ready_check"])
        self.assertEqual((0.5, 120), (float(found["restart_delay"]), float(found["watchdog_secs"])))

    def test_commands_around(self):
        note = 'Exec%s=/bin/sh -c "echo %s >> @DIR@/notes"\n'
        d = self.load(
            self.unit(
                note % ("StartPre", "one")
                + note % ("StartPre", "two")
                + "ExecStart=/bin/sleep 1000\n"
                + note % ("StartPost", "up")
                + note % ("StopPost", "end")
            ).out
        )
        d.wait_file("notes", "up")
        d.rpc.stopProcess("web")
        self.assertEqual(["one", "two", "up", "end"], d.wait_file("notes", "end").split())

    def test_drop_in(self):
        self.d = self.daemon(
            start=False,
            files={
                "web.service": UNIT % "ExecStart=/bin/sleep 1\nTimeoutStopSec=7",
                "web.service.d/more.conf": "[Service]\nExecStart=\nExecStart=/bin/sleep 1000\n",
            },
        )
        self.load(self.command(self.d.path("web.service")).out)
        self.assertEqual(("/bin/sleep 1000", 7), tuple(self.config("web")[k] for k in ("command", "stopwaitsecs")))

    def test_instance(self):
        d = self.run_it({"web@blue.service": UNIT % ("ExecStart=" + PROBE % "web" + " %i %n %H")})
        self.assertEqual(["blue", "web@blue.service", socket.gethostname()], d.probe("web")["argv"])

    def test_dependencies(self):
        r = self.convert(
            {
                "web.service": "[Unit]\nRequires=db.service\nAfter=db.service\n[Service]\nExecStart=/bin/sleep 1000\n",
                "db.service": UNIT % "ExecStart=/bin/sleep 1000",
            },
            "web.service",
            "db.service",
        )
        found = self.options(r.out, "web")
        self.assertRegex(found.get("depends_on") or found.get("restart_with") or "nothing", r"\bdb\b")
        self.load(r.out).wait_all("RUNNING")

    def test_timer(self):
        d = self.run_it(
            {
                "tidy.timer": "[Timer]\nOnCalendar=Mon..Fri *-*-* 03:30:00\n[Install]\nWantedBy=timers.target\n",
                "tidy.service": '[Service]\nType=oneshot\nExecStart=/bin/sh -c "echo done > @DIR@/done"\n',
            },
            "tidy.timer",
            "tidy.service",
            more="[program:want]\ncommand=/bin/true\nschedule=30 3 * * 1-5\n",
        )
        self.assertEqual(d.info("want")["description"], d.info("tidy")["description"])
        self.assertFalse(os.path.exists(d.path("done")))
        d.rpc.startProcess("tidy")
        d.wait_file("done", "done")

    def test_socket(self):
        port = free_port()
        self.run_it(
            {
                "web.socket": "[Socket]\nListenStream=127.0.0.1:%d\n" % port,
                "web.service": UNIT % "ExecStart=@PY@ @DIR@/answer.py",
                "answer.py": "import socket\ns = socket.socket(fileno=3)\nwhile True: s.accept()[0].sendall(b'hello')\n",
            },
            "web.socket",
            "web.service",
        )
        with socket.create_connection(("127.0.0.1", port), 5) as s:
            self.assertEqual(b"hello", s.recv(10))

    def test_what_has_no_counterpart(self):
        r = self.unit("ExecStart=/bin/sleep 1000\nPrivateTmp=yes\nProtectSystem=full", status=(1,))
        for setting in ("PrivateTmp=yes", "ProtectSystem=full"):
            self.assertRegex(r.out, r"(?m)^; left out: %s: \S" % setting)


class Cron(Import):
    def jobs(self):
        return [i for i in self.d.rpc.getAllProcessInfo() if i["name"] != "want"]

    @cases(
        fields=("*/20 3 1-7 * *", "*/20 3 1-7 * *"), names=("5 4 * * sun", "5 4 * * 0"), word=("@daily", "0 0 * * *")
    )
    def test_time(self, when, same):
        d = self.run_it(
            {"crontab.txt": "# tidy up\n%s /bin/true\n" % when},
            more="[program:want]\ncommand=/bin/true\nschedule=%s\n" % same,
        )
        self.assertEqual([d.info("want")["description"]], [i["description"] for i in self.jobs()])

    def test_line(self):
        """crontab(5): in the home folder, and an escaped percent sign is one."""
        d = self.run_it(
            {
                "crontab.txt": 'MAILTO=ops@example.com\nMODE="two words"\n'
                '0 3 * * * echo "$MODE 50\\% $(pwd)" | tr a-z A-Z > @DIR@/out\n'
            }
        )
        (job,) = self.jobs()
        d.rpc.startProcess(job["name"] if job["name"] == job["group"] else "%(group)s:%(name)s" % job)
        self.assertEqual(
            "TWO WORDS 50%% %s\n" % os.path.realpath(os.path.expanduser("~")).upper(), d.wait_file("out", "\n")
        )

    def test_mail_is_a_note(self):
        r = self.convert({"crontab.txt": "MAILTO=ops@example.com\n0 3 * * * /bin/true\n"}, status=(1,))
        self.assertRegex(r.out, r"(?m)^;.*ops@example\.com")

    def test_system_file_has_users(self):
        self.run_it({"cron.d/shop": "0 3 * * * nobody /bin/sleep 5\n"})
        (found,) = self.d.rpc.getAllConfigInfo()
        self.assertEqual(65534, found["uid"])
        self.assertNotIn("nobody", found["command"])


class Others(Import):
    def test_pm2(self):
        app = {
            "name": "api",
            "script": "@HELPERS@/probe.py",
            "interpreter": PY,
            "args": ["@DIR@/api", "two words"],
            "cwd": "@DIR@/sub",
            "env": {"MODE": "te st"},
            "max_memory_restart": "300M",
            "exp_backoff_restart_delay": 100,
            "kill_timeout": 3000,
        }
        more = {
            "name": "many",
            "script": "/bin/sleep",
            "interpreter": "none",
            "args": "1000",
            "instances": 3,
            "autorestart": False,
        }
        text = json.dumps({"apps": [app, more]})
        r = self.convert({"ecosystem.config.json": text, "sub/x": ""})
        found = self.options(r.out, "api")
        self.assertEqual((0.1, 300 << 20), (float(found["restart_delay"]), size(found["memory_restart"])))
        seen = self.load(r.out).probe("api")
        self.assertEqual((["two words"], self.d.path("sub"), "te st"), (seen["argv"], seen["cwd"], seen["env"]["MODE"]))
        self.assertEqual(
            (2, 3), tuple(self.config("api")[k] for k in ("stopsignal", "stopwaitsecs"))
        )  # SIGINT is PM2's way
        self.assertEqual(
            3, len([c for c in self.d.rpc.getAllConfigInfo() if c["group"] == "many" and c["autorestart"] is False])
        )

    def test_pm2_javascript(self):
        r = self.convert({"ecosystem.config.js": 'module.exports = {apps: [{script: "app.js"}]}\n'}, status=(1, 2))
        self.assertRegex(r.out + r.err, r"node .*ecosystem\.config\.js")

    def test_process_compose(self):
        """An HTTP probe, a job that must have succeeded, and replicas."""
        r = self.convert(
            {
                "process-compose.yaml": """version: "0.5"
environment:
  - 'MODE=test'
processes:
  migrate:
    command: "sleep 1; echo migrated >> notes"
    working_dir: "@DIR@"
  web:
    command: "echo $MODE >> notes; exec sleep 1000"
    working_dir: "@DIR@"
    depends_on:
      migrate: {condition: process_completed_successfully}
    availability: {restart: always, backoff_seconds: 2}
    shutdown: {signal: 2, timeout_seconds: 7}
  api:
    command: "sleep 1000"
    disabled: true
    replicas: 2
    readiness_probe:
      http_get: {host: 127.0.0.1, scheme: http, path: /health, port: 8080}
"""
            }
        )
        self.assertEqual("http://127.0.0.1:8080/health", self.options(r.out, "api")["ready_check"])
        d = self.load(r.out)
        d.wait_state("web", "RUNNING")
        self.assertEqual(["migrated", "test"], d.wait_file("notes", "test").split())
        self.assertEqual(
            (True, 2, 7), tuple(self.config("web")[k] for k in ("autorestart", "stopsignal", "stopwaitsecs"))
        )
        self.assertEqual(
            2, len([i for i in d.rpc.getAllProcessInfo() if i["group"] == "api" and i["statename"] == "STOPPED"])
        )

    def test_runit(self):
        d = self.run_it(
            {},
            "sv/web",
            "sv/old",
            scripts={
                "sv/web/run": "exec 2>&1\npwd > @DIR@/cwd\nexec sleep 1000\n",
                "sv/web/finish": "echo end >> @DIR@/notes\n",
                "sv/old/run": "exec sleep 1000\n",
                "sv/old/down": "",
            },
        )
        d.wait_state("web", "RUNNING")
        self.assertEqual((d.path("sv/web"), "STOPPED"), (d.wait_file("cwd", "\n").strip(), d.state("old")))
        d.rpc.stopProcess("web")
        d.wait_file("notes", "end")

    def test_plugins_of_supervisor(self):
        self.d = self.daemon(
            """[program:db]
command=/bin/sleep 1000
[program:web]
command=/bin/sleep 1000
autostart=false
dependent_startup=true
dependent_startup_wait_for=db:running
[eventlistener:dependentstartup]
command=supervisord-dependent-startup
events=PROCESS_STATE
[eventlistener:memmon]
command=memmon -p web=200MB
events=TICK_60
[eventlistener:httpok]
command=httpok -p web -t 5 http://127.0.0.1:8080/health
events=TICK_60
[eventlistener:own]
command=@PY@ @HELPERS@/listener.py @DIR@/events ok
events=PROCESS_STATE
""",
            start=False,
        )
        r = self.command(self.d.conf)
        found = self.options(r.out, "web")
        self.assertEqual(
            ("db", 200 << 20, "http://127.0.0.1:8080/health"),
            (found["depends_on"], size(found["memory_restart"]), found["alive_check"]),
        )
        self.d.write("supervisord.conf", r.out)
        self.d.start().wait_all("RUNNING")
        self.assertEqual(["db:db", "own:own", "web:web"], self.names())


def size(text):
    number, unit = re.match(r"(?i)(\d+)([kmg]?)b?$", text).groups()
    return int(number) << {"": 0, "k": 10, "m": 20, "g": 30}[unit.lower()]


class Command(Import):
    def test_report_leaves_out_no_setting(self):
        """Each line of the unit that sets something is in it."""
        text = UNIT % (
            "ExecStart=/bin/sleep 1000\nRestart=always\nPrivateTmp=yes\nIOWeight=200\nEnvironment=A=1 B=2\n"
            "SuccessExitStatus=3 4"
        )
        self.convert({"web.service": text}, status=(1,))
        path = self.d.path("web.service")
        rows = json.loads(self.command("--report", "-o", "json", path, status=(1,)).out)
        want = {(path, i) for i, line in enumerate(text.splitlines(), 1) if "=" in line}
        self.assertEqual(want, {(r["file"], r["line"]) for r in rows})
        found = {r["name"]: r["result"] for r in rows}
        self.assertEqual(("same", "left out"), (found["ExecStart"], found["PrivateTmp"]))
        self.assertLessEqual(set(found.values()), {"same", "differs", "left out"})
        table = self.command("--report", path, status=(1,)).out
        line = text.splitlines().index("PrivateTmp=yes") + 1
        self.assertRegex(table, r"(?m)^%s:%d\s+PrivateTmp\s+left out\s+\S" % (re.escape(path), line))

    def test_changes_nothing_and_is_the_same_again(self):
        files = {"shop/Procfile": "web: touch made; sleep 1\n", "shop/.env": "A=1\n"}
        r = self.convert(files)
        before = sorted(os.listdir(self.d.path("shop")))
        self.assertEqual(r.out, self.command(self.d.path("shop/Procfile")).out)
        self.assertEqual(([".env", "Procfile"], []), (before, self.d.pids()))

    def test_what_cannot_be_read(self):
        r = self.convert({"process-compose.yaml": 'processes:\n  web:\n    command: "not closed\n'}, status=(2,))
        self.assertRegex(r.err, r"process-compose\.yaml:\d+\b")
        for name in ("missing.service", "notes.txt"):
            self.d.write("notes.txt", "Call Eve on Monday\n")
            self.assertIn(name, self.command(self.d.path(name), status=(2,)).err)
