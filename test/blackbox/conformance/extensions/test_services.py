"""Finding a program on one node: `service`, all ways to ask, and templates. See docs/programs/discovery.md."""

import json
import os
import re
import time

import lookup
from harness import Case, SharedCase, cases, free_port, pid_alive, run_daemon, wait_until
from lookup import ask
from waiting import eventually

DOMAIN = "service.supvisors"
HTTP_SD = re.compile(r'(?i)^application/json(;\s*charset="?utf-8"?)?$')  # the types that Prometheus accepts

# Asks where web is and writes the number of answers to a file: argv FILE PORT. With `stay`, only when it is told to stop.
ASKS = r"""
import signal, sys, time
sys.path.insert(0, %r)
import lookup
def note(*_):
    with open(sys.argv[1], 'w') as f: f.write('%%d' %% len(lookup.ask(int(sys.argv[2]), 'web.service.supvisors', 'SRV').answers))
    sys.exit()
signal.signal(signal.SIGTERM, note)
if sys.argv[3:] != ['stay']: note()
print('up', flush=True)
while True: time.sleep(1000)
""" % os.path.dirname(os.path.abspath(lookup.__file__))


def program(name="web", **options):
    values = dict(command="/bin/sleep 1000", startsecs=0)
    values.update(options)
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in values.items()))


def dns(port, **options):
    return "[dns_server]\nport=127.0.0.1:%d\n%s\n" % (port, "\n".join("%s=%s" % kv for kv in options.items()))


def data(result):
    """What a command prints with -o json: a value, or an object a line."""
    assert result.rc == 0, result
    lines = result.out.splitlines()
    return json.loads(result.out) if len(lines) == 1 and lines[0][0] == "[" else [json.loads(line) for line in lines]


class Ask(SharedCase):
    """All ways to ask, of a node with some services."""

    OPTIONS = {"supervisord": "identifier=n1"}
    WAIT = None

    @classmethod
    def setUpClass(cls):
        cls.dns, cls.api = free_port(), free_port()
        cls.CONFIG = (
            program("db", service="shop-db:5432")
            + program(service="web:80%(process_num)02d, status:9000", numprocs=3, process_name="web_%(process_num)d")
            + program("api", sockets="unix://@DIR@/a.sock, tcp://127.0.0.1:%d" % cls.api, service="api")
            + program("idle", service="idle:7000", autostart="false")
            + dns(cls.dns)
        )
        super().setUpClass()
        wait_until(
            lambda: [i["statename"] for i in cls.d.rpc.getAllProcessInfo()].count("RUNNING") == 5, what="the programs"
        )
        wait_until(lambda: len(cls.d.proxy().ops.services({})) >= 8, what="their endpoints")

    def endpoints(self, *services):
        """What there is, sorted by service, node and process."""
        rows = (
            [("api", self.api, "api"), ("shop-db", 5432, "db")]
            + [("status", 9000, "web:web_%d" % n) for n in range(3)]
            + [("web", 8000 + n, "web:web_%d" % n) for n in range(3)]
        )
        return [
            dict(service=s, address="127.0.0.1", port=p, name=n, node="n1")
            for s, p, n in rows
            if not services or s in services
        ]

    def get(self, path):
        status, headers, body = self.d.post(None, path=path, method="GET")
        self.assertEqual((path, status), (path, 200))
        return headers, json.loads(body)

    def test_xmlrpc(self):
        ops = self.d.proxy().ops
        self.assertEqual(ops.services({}), self.endpoints())
        self.assertEqual(ops.services({"names": ["web", "api"]}), self.endpoints("web", "api"))
        self.assertEqual(ops.services({"names": ["idle"]}), [])
        self.assertFault(10, None, ops.services, {"names": ["nowhere"]})

    def test_rest(self):
        self.assertEqual(self.get("/ops/services")[1], self.endpoints())
        self.assertEqual(self.get("/ops/services?names=shop-db")[1], self.endpoints("shop-db"))
        status, _, body = self.d.post(None, path="/ops/services?names=nowhere", method="GET")
        self.assertEqual((status, json.loads(body)["code"]), (400, 10))

    def test_prometheus(self):
        headers, found = self.get("/ops/services?format=prometheus")
        self.assertRegex(headers["Content-Type"], HTTP_SD)
        want = [
            (
                "127.0.0.1:%d" % e["port"],
                {
                    "__meta_supvisors_service": e["service"],
                    "__meta_supvisors_node": "n1",
                    "__meta_supvisors_process": e["name"],
                },
            )
            for e in self.endpoints()
        ]
        got = [(target, group["labels"]) for group in found for target in group["targets"]]
        self.assertEqual(sorted(want, key=str), sorted(got, key=str))
        self.assertEqual(self.get("/ops/services?names=idle&format=prometheus")[1], [])

    def test_ctl(self):
        r = self.d.ctl("services")
        self.assertEqual(
            [line.split() for line in r.out.splitlines()],
            [[e["service"], "127.0.0.1:%d" % e["port"], e["name"], "n1"] for e in self.endpoints()],
        )
        self.assertEqual(data(self.d.ctl("services", "web", "-o", "json")), self.endpoints("web"))
        r = self.d.ctl("services", "idle")
        self.assertEqual((r.rc, r.out.strip()), (0, ""))
        r = self.d.ctl("services", "nowhere")
        self.assertEqual(r.rc, 1)
        self.assertIn("nowhere", r.out + r.err)

    def test_address(self):
        answer = ask(self.dns, "web." + DOMAIN)
        self.assertEqual([("web." + DOMAIN, "A", 0, "127.0.0.1")], answer.answers)  # once, though three have it
        self.assertEqual(("NOERROR", True, False), (answer.code, answer.aa, answer.tc))

    @cases(plain=("web.",), rfc_2782=("_web._tcp.",))
    def test_srv(self, name):
        """HAProxy asks for SRV only if the name begins with `_`, gives servers of weight 0 no work, and needs different targets."""
        answer = ask(self.dns, name + DOMAIN, "SRV")
        self.assertEqual([8000, 8001, 8002], sorted(port for _, _, port, _ in answer.values("SRV")))
        self.assertEqual(1, len({priority for priority, _, _, _ in answer.values("SRV")}))
        self.assertEqual({1}, {weight for _, weight, _, _ in answer.values("SRV")})
        targets = {target for _, _, _, target in answer.values("SRV")}
        self.assertEqual(3, len(targets))
        for target in targets:
            self.assertTrue(target.endswith("." + DOMAIN), target)
            self.assertIn((target, "A", 0, "127.0.0.1"), answer.additional)
            self.assertEqual(["127.0.0.1"], ask(self.dns, target).values("A"))  # nginx asks for it

    @cases(
        no_endpoint=("idle." + DOMAIN, "A", "NOERROR"),
        no_ipv6=("web." + DOMAIN, "AAAA", "NOERROR"),
        no_endpoint_srv=("_idle._tcp." + DOMAIN, "SRV", "NOERROR"),
        unknown=("nowhere." + DOMAIN, "A", "NXDOMAIN"),
        unknown_srv=("_nowhere._tcp." + DOMAIN, "SRV", "NXDOMAIN"),
    )
    def test_empty_answer(self, name, kind, code):
        answer = ask(self.dns, name, kind)
        self.assertEqual((code, []), (answer.code, answer.answers))
        ((_, soa, ttl, minimum),) = answer.authority
        self.assertEqual(
            ("SOA", 0), (soa, min(ttl, minimum))
        )  # resolvers cache a negative answer for the smaller of both

    def test_refused(self):
        for name in ("example.com", "supvisors", "web.service.consul"):
            self.assertEqual(("REFUSED", []), (ask(self.dns, name).code, ask(self.dns, name).answers))

    def test_tcp(self):
        for name, kind in (("web.", "SRV"), ("web.", "A"), ("nowhere.", "A")):
            udp, tcp = (ask(self.dns, name + DOMAIN, kind, tcp=tcp) for tcp in (False, True))
            self.assertEqual((udp.code, udp.values(kind)), (tcp.code, tcp.values(kind)))

    def test_case_does_not_matter(self):
        answer = ask(self.dns, "sHop-Db.Service.SUPVISORS")
        self.assertEqual((["127.0.0.1"], "sHop-Db.Service.SUPVISORS"), (answer.values("A"), answer.question))


class Life(Case):
    def node(self, config, **kw):
        self.port = free_port()
        return self.daemon(config.replace("@DNS@", str(self.port)) + dns(self.port), **kw)

    def ports(self):
        answer = ask(self.port, "web." + DOMAIN, "SRV")
        self.assertEqual("NOERROR", answer.code)
        return [port for _, _, port, _ in answer.values("SRV")]

    def test_from_ready_to_its_end(self):
        d = self.node(program(service="web:8000", ready_check="/usr/bin/test -e @DIR@/ok", autorestart="false"))
        d.wait_state("web", "STARTING")
        self.assertEqual([], self.ports())
        d.write("ok", "")
        pid = d.wait_state("web", "RUNNING")["pid"]
        wait_until(lambda: self.ports() == [8000], what="the endpoint")
        os.kill(pid, 9)
        d.wait_state("web", "EXITED")
        wait_until(lambda: self.ports() == [], what="the end of the endpoint")

    @cases(signal=("at_signal", {}), pre_stop=("before", {"pre_stop": "@PY@ @DIR@/asks.py @DIR@/before @DNS@"}))
    def test_leaves_first(self, name, options):
        """The process, or the command before its end, asks and finds it no more."""
        d = self.node(
            program(
                command="@PY@ @DIR@/asks.py @DIR@/at_signal @DNS@ stay",
                service="web:8000",
                ready_check="log:up",
                **options,
            ),
            files={"asks.py": ASKS},
        )
        d.wait_state("web", "RUNNING")
        wait_until(lambda: self.ports() == [8000], what="the endpoint")
        d.rpc.stopProcess("web")
        self.assertEqual("0", d.read(name))

    def test_update(self):
        d = self.node(program(service="web:8000"))
        d.configure(program(service="web:8001, new:8002") + dns(self.port))
        d.ctl("update")
        wait_until(lambda: self.ports() == [8001], what="the new port")
        self.assertEqual(["127.0.0.1"], ask(self.port, "new." + DOMAIN).values("A"))


TEXT = '{{range service "web"}}{{.Service}} {{.Address}}:{{.Port}} {{.Name}} {{.Node}}\n{{else}}none\n{{end}}# of {{node}}\n'
EMPTY, ONE = "none\n# of n1\n", "web 127.0.0.1:8000 web n1\n# of n1\n"


class Template(Case):
    def node(self, config="", options="", check=None, **files):
        """Its template writes the file `peers`; web is not started."""
        self.config = (
            config
            + program(service="web:%(ENV_WEB)s", autostart="false")
            + program("other", service="other:1", autostart="false")
        )
        files = dict({"peers.tmpl": TEXT}, **files)
        return self.daemon(
            self.config + self.section(options),
            supervisord="identifier=n1",
            files=files,
            env={"WEB": "8000"},
            scripts={"check": check} if check else None,
        )

    def section(self, options=""):
        return "[template:peers]\nsource=@DIR@/peers.tmpl\ntarget=@DIR@/peers\n" + options

    def wait(self, d, text):
        wait_until(lambda: d.read("peers") == text, what="%r in the file" % text)

    def test_written_before_programs_start(self):
        d = self.node(
            program("reader", command="/bin/cp @DIR@/peers @DIR@/seen", autorestart="false"), peers="of last week\n"
        )
        self.assertEqual(EMPTY, d.wait_file("seen", "\n"))

    def test_follows(self):
        d = self.node(peers="")
        self.wait(d, EMPTY)
        os.chmod(d.path("peers"), 0o640)
        d.rpc.startProcess("web")
        self.wait(d, ONE)
        d.rpc.stopProcess("web")
        self.wait(d, EMPTY)
        self.assertEqual(0o640, os.stat(d.path("peers")).st_mode & 0o777)

    def test_same_text_leaves_the_file_alone(self):
        d = self.node()
        self.wait(d, EMPTY)
        before = os.stat(d.path("peers"))
        self.assertEqual(0o644, before.st_mode & 0o777)
        d.rpc.startProcess("other")
        d.rpc.startProcess("web")
        d.rpc.stopProcess("other")
        self.wait(d, ONE)
        between = os.stat(d.path("peers"))
        self.assertNotEqual(before.st_ino, between.st_ino, "the file must be replaced as a whole")
        d.rpc.startProcess("other")
        self.assertRaises(
            AssertionError, wait_until, lambda: os.stat(d.path("peers")).st_mtime_ns != between.st_mtime_ns, 1.5
        )

    def test_failed_check(self):
        d = self.node(
            program("reader", restart_on_change="@DIR@/peers"),
            "check=@DIR@/check\n",
            check='if grep -q web @DIR@/peers; then echo one; echo "I want no web" >&2; exit 3; fi\n',
        )
        self.wait(d, EMPTY)
        reader = d.wait_state("reader", "RUNNING")["pid"]
        d.rpc.startProcess("web")
        d.wait_log("I want no web")
        self.wait(d, EMPTY)
        for command in ("doctor", "history"):
            eventually(lambda: self.assertRegex(d.ctl(command).out, r"(?s)peers.*I want no web"))
        self.assertRaises(AssertionError, wait_until, lambda: d.info("reader")["pid"] != reader, 2.5)
        d.script("check", "exit 0\n")
        d.rpc.stopProcess("web")
        time.sleep(1)  # so that it is no change within half a second
        d.rpc.startProcess("web")
        self.wait(d, ONE)
        wait_until(lambda: d.info("reader")["pid"] not in (0, reader), what="the restart of the reader")
        self.assertFalse(pid_alive(reader))

    def test_update(self):
        d = self.node()
        self.wait(d, EMPTY)
        d.write("peers.tmpl", "new: " + TEXT)
        d.write("more.tmpl", '{{len (service "other")}}')
        d.configure(self.config + self.section() + "[template:more]\nsource=@DIR@/more.tmpl\ntarget=@DIR@/more\n")
        d.ctl("reread")
        d.ctl("update")
        self.wait(d, "new: " + EMPTY)
        self.assertEqual("0", d.wait_file("more", "0"))


class Wrong(Case):
    def test_check_names_the_place(self):
        """A name, a port, or a socket that gives one is missing or wrong."""
        values = (
            "Web:80",
            "1web:80",
            "web_x:80",
            "w" * 64 + ":80",
            "web:0",
            "web:65536",
            "web:http",
            "web",
            ":80",
            "web:80 db:81",
        )
        d = self.daemon("".join(program("p%d" % i, service=value) for i, value in enumerate(values)), start=False)
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        text = d.read("supervisord.conf").splitlines()
        for i, value in enumerate(values):
            with self.subTest(value=value):
                self.assertIn(
                    "error: %s:%d: [program:p%d] service: " % (d.conf, text.index("service=" + value) + 1, i), r.out
                )
        self.assertEqual(r.rc, 2)

    def test_template(self):
        d = self.daemon(
            "[template:x]\nsource=@DIR@/x.tmpl\ntarget=@DIR@/x\n",
            start=False,
            files={"x.tmpl": 'first\n{{range service "web"}}\n{{.Port}\n{{end}}\n'},
        )
        r = run_daemon(d, ["check", "-c", d.conf], conf=False)
        self.assertEqual(r.rc, 2, r)
        self.assertRegex(r.out, r"(?m)^error: .*x\.tmpl:3\b")
        self.assertFalse(os.path.exists(d.path("x")))
