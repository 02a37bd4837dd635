"""Users and roles: who may come in, what each role may do, what `programs=` leaves to see."""

import base64
import http.client
import json
import xmlrpc.client

from children import cpu_seconds
from harness import Case, SharedCase, cases, run_daemon, wait_until
from waiting import eventually

PROGRAMS = """
[program:cat]
command=/bin/cat
startsecs=0
[program:vault]
command=/bin/sh -c "echo in-the-vault; exec cat"
startsecs=0
[program:web]
command=/bin/sh -c "echo in-the-web; exec cat"
startsecs=0
[program:db]
command=/bin/cat
startsecs=0
[group:shop]
programs=web,db
"""
# the passwords are pw-NAME
BCRYPT = "$2b$10$kQ9vTzLr3nW8yXc5Jd2Mhe9WigQYUhmwtEOdi4DYjfKjahadgckDW"
USERS = (
    """
[user:rita]
password=pw-rita
[user:otto]
password=pw-otto
role=operate
[user:ada]
password={SHA}e42a2a74f1545a9fdc1e14b399e515419c812063
role=admin
[user:bea]
password=%s
role=read
"""
    % BCRYPT
)
OLD = "username=ops\npassword=pw-ops\nread_only_username=old\nread_only_password=pw-old"
SUPVISORS = "[rpcinterface:supvisors]\nsupervisor.rpcinterface_factory = supvisors.plugin:make_supvisors_rpcinterface\n"

OPERATE = [
    "supervisor." + n
    for n in (
        "startProcess startProcessGroup startAllProcesses stopProcess stopProcessGroup stopAllProcesses "
        "signalProcess signalProcessGroup signalAllProcesses clearProcessLog clearProcessLogs "
        "clearAllProcessLogs sendProcessStdin sendRemoteCommEvent"
    ).split()
]
OPERATE += [
    "supvisors." + n
    for n in (
        "start_application stop_application restart_application start_process start_any_process start_args "
        "stop_process restart_process conciliate restart_sequence enable disable"
    ).split()
]
ADMIN = ["supervisor." + n for n in "reloadConfig addProcessGroup removeProcessGroup clearLog".split()]
ADMIN += [
    "supvisors." + n
    for n in (
        "change_log_level enable_host_statistics enable_process_statistics update_collecting_period "
        "update_numprocs end_sync"
    ).split()
]
ENDS = ["supvisors.restart", "supvisors.shutdown", "supervisor.restart", "supervisor.shutdown"]
VALUES = {"string": "nope", "int": 0, "boolean": False, "double": 0.0, "array": [], "struct": {}}


def basic(user):
    return "Basic " + base64.b64encode(("%s:pw-%s" % (user, user)).encode()).decode()


def http_as(d, user, path, body=None, **kw):
    """One request over TCP; returns (status, text)."""
    headers = {"Content-Type": "application/json", "Authorization": user and basic(user)}
    method = "GET" if body is None else "POST"
    status, _, data = d.post(body, path=path, headers=headers, method=method, inet=True, **kw)
    return status, data.decode("utf-8", "replace")


class Access(Case):
    def rpc_as(self, user, d=None):
        """The methods for this user over TCP, who must be able to log in."""
        p = (d or self.d).proxy(auth=(user, "pw-" + user), inet=True)
        try:
            p.supervisor.getState()
        except xmlrpc.client.ProtocolError as e:
            raise AssertionError("%s cannot log in: %s %s" % (user, e.errcode, e.errmsg))
        return p

    def assertForbidden(self, role, fn, *args):
        try:
            value = fn(*args)
        except xmlrpc.client.Fault as e:
            self.assertEqual(e.faultCode, 403, e.faultString)
            self.assertTrue(e.faultString.startswith("FORBIDDEN"), e.faultString)
            if role:
                self.assertIn(role, e.faultString)
            return e.faultString
        raise AssertionError("not FORBIDDEN, but answered %r" % (value,))


class Roles(Access, SharedCase):
    CONFIG = PROGRAMS + USERS + SUPVISORS
    OPTIONS = dict(inet=OLD)
    WAIT = "RUNNING"

    @cases(plain=("rita",), sha=("ada",), bcrypt=("bea",))
    def test_password(self, user):
        self.assertEqual(self.rpc_as(user).supervisor.getState()["statename"], "RUNNING")
        with self.assertRaises(xmlrpc.client.ProtocolError) as cm:
            self.d.proxy(auth=(user, "wrong"), inet=True).supervisor.getState()
        self.assertEqual(cm.exception.errcode, 401)

    def test_the_hash_is_no_password(self):
        self.rpc_as("bea")
        with self.assertRaises(xmlrpc.client.ProtocolError) as cm:
            self.d.proxy(auth=("bea", BCRYPT), inet=True).supervisor.getState()
        self.assertEqual(cm.exception.errcode, 401)

    @cases(old_read_only_pair=("old",), read=("rita",))
    def test_who_reads_may_look_at_everything(self, user):
        p = self.rpc_as(user)
        self.assertEqual(len(p.supervisor.getAllProcessInfo()), 4)
        eventually(lambda: self.assertIn("in-the-vault", p.supervisor.readProcessStdoutLog("vault", 0, 0)))
        self.assertIn("supervisord started", p.supervisor.readLog(0, 0))
        self.assertIn("supervisor.getState", p.system.listMethods())

    def test_who_operates_starts_and_stops(self):
        p = self.rpc_as("otto").supervisor
        self.assertIs(p.stopProcess("cat"), True)
        self.assertIs(p.startProcess("cat"), True)
        self.assertForbidden("admin", p.reloadConfig)

    def test_admin(self):
        self.assertEqual(self.rpc_as("ada").supervisor.reloadConfig(), [[[], [], []]])

    def test_the_fault_names_the_role(self):
        self.assertForbidden("operate", self.rpc_as("rita").supervisor.stopProcess, "cat")

    def test_arguments_are_not_looked_at_before(self):
        p = self.rpc_as("rita").supervisor
        self.assertForbidden("operate", p.stopProcess)
        self.assertForbidden("operate", p.stopProcess, "nope", 1, 2, 3)

    def test_multicall_is_judged_call_by_call(self):
        stop, look, reread = self.rpc_as("otto").system.multicall(
            [
                {"methodName": "supervisor.stopProcess", "params": ["nope"]},
                {"methodName": "supervisor.getPID", "params": []},
                {"methodName": "supervisor.reloadConfig", "params": []},
            ]
        )
        self.assertEqual((stop["faultCode"], look, reread["faultCode"]), (10, self.d.pid, 403))

    @cases(
        look=("rita", "/supervisor/getPID", None, 200),
        act=("rita", "/supervisor/stopProcess/cat", "", 403),
        by_name=("rita", "/rpc/supervisor.stopProcess", '["cat"]', 403),
        operate=("otto", "/supervisor/signalProcess/cat/CONT", "", 200),
        admin=("otto", "/supervisor/reloadConfig", "", 403),
        metrics=("rita", "/metrics", None, 200),
        page=("rita", "/ui/", None, 200),
        old_link=("rita", "/index.html?action=stop&processname=cat", None, 403),
        page_acts=("rita", "/ui/api/jobs", '{"action": "stop", "target": "cat"}', 403),
        shutdown=("otto", "/ui/api/jobs", '{"action": "shutdown_node"}', 403),
    )
    def test_over_http(self, user, path, body, status):
        got, text = http_as(self.d, user, path, body)
        self.assertEqual(got, status, text[:300])
        if path.startswith(("/supervisor", "/rpc")) and status == 403:
            answer = json.loads(text)
            self.assertEqual(answer["code"], 403)
            self.assertIn("operate" if user == "rita" else "admin", answer["message"])

    def test_supervisorctl_says_what_is_missing(self):
        url = "http://127.0.0.1:%d" % self.d.port
        r = self.d.ctl("-s", url, "-u", "rita", "-p", "pw-rita", "stop", "cat")
        self.assertEqual(r.rc, 1, r)
        self.assertIn("operate", r.out + r.err)
        self.assertEqual(self.d.state("cat"), "RUNNING")

    def test_unix_socket_stays_as_it_is(self):
        self.assertIs(self.rpc.signalProcess("cat", "CONT"), True)

    def test_who_names_himself_on_the_unix_socket_is_that_user(self):
        rita = self.d.proxy(auth=("rita", "pw-rita")).supervisor
        self.assertForbidden("operate", rita.signalProcess, "cat", "CONT")


class Walk(Access):
    @cases(
        old_read_only_pair=("old", OPERATE + ADMIN + ENDS),
        read=("rita", OPERATE + ADMIN + ENDS),
        operate=("otto", ADMIN + ENDS),
    )
    def test_every_method_above_the_role(self, user, methods):
        d = self.daemon(PROGRAMS + USERS + SUPVISORS, inet=OLD)
        p, allowed = self.rpc_as(user, d), {}
        for name in methods:
            types = d.system.methodSignature(name)[1:]
            try:
                allowed[name] = getattr(p, name)(*[VALUES.get(t, "") for t in types])
            except xmlrpc.client.Fault as e:
                if e.faultCode != 403:
                    allowed[name] = e.faultString
        self.assertEqual(allowed, {})
        self.assertTrue(d.alive())


class Programs(Access, SharedCase):
    """sam may operate the group shop and cat; vault is none of his business."""

    CONFIG = PROGRAMS + (
        "[user:sam]\npassword=pw-sam\nrole=operate\nprograms=shop:*, cat\n[user:rita]\npassword=pw-rita\n"
    )
    OPTIONS = dict(inet=OLD)
    WAIT = "RUNNING"
    MINE = ["cat", "db", "web"]

    def test_lists(self):
        p = self.rpc_as("sam").supervisor
        self.assertEqual(sorted(i["name"] for i in p.getAllProcessInfo()), self.MINE)
        self.assertEqual(sorted(i["name"] for i in p.getAllConfigInfo()), self.MINE)

    def test_another_program_is_the_same_as_none(self):
        p = self.rpc_as("sam").supervisor
        known = self.assertForbidden("", p.getProcessInfo, "vault")
        unknown = self.assertForbidden("", p.getProcessInfo, "fault")
        self.assertEqual(known.replace("vault", "?"), unknown.replace("fault", "?"))
        self.assertForbidden("", p.stopProcess, "vault")
        self.assertForbidden("", p.startProcessGroup, "vault")

    def test_all_are_his(self):
        p = self.rpc_as("sam").supervisor
        self.assertEqual(sorted(r["name"] for r in p.signalAllProcesses("CONT")), self.MINE)
        self.assertEqual(sorted(r["name"] for r in p.stopAllProcesses()), self.MINE)
        self.assertEqual(self.d.state("vault"), "RUNNING")
        self.assertEqual(sorted(r["name"] for r in p.startAllProcesses()), self.MINE)

    def test_logs(self):
        p = self.rpc_as("sam").supervisor
        eventually(lambda: self.assertIn("in-the-web", p.readProcessStdoutLog("shop:web", 0, 0)))
        self.assertForbidden("", p.readProcessStdoutLog, "vault", 0, 0)
        self.assertForbidden("", p.tailProcessStdoutLog, "vault", 0, 100)
        self.assertForbidden("", p.readLog, 0, 0)
        self.assertEqual([http_as(self.d, "sam", path)[0] for path in ("/logtail/vault", "/mainlogtail")], [403, 403])

    def test_what_acts_on_no_program(self):
        self.assertForbidden("", self.rpc_as("sam").supervisor.sendRemoteCommEvent, "a", "b")

    @cases(
        metrics=("/metrics",),
        rest=("/supervisor/getAllProcessInfo",),
        old_page=("/index.html",),
        page=("/ui/processes",),
        its_data=("/ui/api/snapshot",),
    )
    def test_nothing_shows_it(self, path):
        self.assertIn("vault", http_as(self.d, "ops", path)[1])
        status, text = http_as(self.d, "sam", path)
        self.assertEqual(status, 200, "sam cannot read %s" % path)
        self.assertIn("cat", text)
        self.assertNotIn("vault", text)


class Doors(Access):
    def test_a_port_without_username_asks_now(self):
        d = self.daemon("[user:ada]\npassword=pw-ada\nrole=admin\n", inet=True)
        self.assertEqual(http_as(d, None, "/supervisor/getPID")[0], 401)
        self.assertEqual(http_as(d, "ada", "/supervisor/getPID")[0], 200)

    def test_a_section_for_other_nodes(self):
        d = self.daemon(
            "[user:one]\npassword=pw-one\nnodes=n1, n2\n[user:two]\npassword=pw-two\nnodes=n2\n",
            inet=OLD,
            supervisord="identifier=n1",
        )
        self.rpc_as("one", d)
        self.assertEqual(http_as(d, "two", "/supervisor/getPID")[0], 401)

    def test_wrong_passwords_lock_one_name(self):
        d = self.daemon(USERS, inet=OLD)
        self.rpc_as("rita", d)
        wrong = {"Authorization": "Basic " + base64.b64encode(b"rita:guess").decode()}
        answers = [d.post(None, path="/metrics", method="GET", headers=wrong, inet=True) for _ in range(12)]
        self.assertEqual([a[0] for a in answers], [401] * 10 + [429] * 2)
        self.assertGreater(int(answers[-1][1]["Retry-After"]), 0)
        self.assertEqual(http_as(d, "rita", "/metrics")[0], 429)  # a right guess tells nothing
        self.rpc_as("otto", d)
        c = http.client.HTTPConnection("127.0.0.1", d.port, timeout=10, source_address=("127.0.0.2", 0))
        self.addCleanup(c.close)
        c.request("GET", "/supervisor/getPID", headers={"Authorization": basic("rita")})
        self.assertEqual(c.getresponse().status, 200)  # from elsewhere she may


class Configuration(Access):
    @cases(
        role=("[user:eve]\npassword=x\nrole=boss\n", "role"),
        password=("[user:eve]\nrole=read\n", "password"),
        option=("[user:eve]\npassword=x\nroles=read\n", "roles"),
        name=("[user:e ve]\npassword=x\n", "e ve"),
        token=("[user:token]\npassword=x\n", "token"),
        twice=("[user:ops]\npassword=x\n", "ops"),
        admin_of_some=("[user:eve]\npassword=x\nrole=admin\nprograms=cat\n", "programs"),
    )
    def test_error(self, section, word):
        d = self.daemon(section, inet=OLD, start=False)
        r = run_daemon(d)
        self.assertEqual(r.rc, 2, r)
        self.assertIn("[user:", r.err)
        self.assertIn(word, r.err)

    def test_changes_need_no_restart(self):
        d = self.daemon(PROGRAMS + USERS, inet=OLD)
        d.wait_all("RUNNING")
        self.rpc_as("rita", d)
        stream = d.socket(inet=True)
        self.addCleanup(stream.close)
        stream.sendall(
            ("GET /events HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\n\r\n" % basic("rita")).encode()
        )
        self.assertIn(b" 200 ", stream.recv(4000))
        pids = [i["pid"] for i in d.rpc.getAllProcessInfo()]
        d.configure(PROGRAMS + "[user:nina]\npassword=pw-nina\n")
        r = d.ctl("reread")
        self.assertEqual((r.rc, r.out), (0, "No config updates to processes\n"))
        self.rpc_as("nina", d)
        self.assertEqual(http_as(d, "rita", "/supervisor/getPID")[0], 401)
        stream.settimeout(5)
        while stream.recv(4000):  # until it is closed
            pass
        self.assertEqual([i["pid"] for i in d.rpc.getAllProcessInfo()], pids)

    def test_an_error_leaves_all_as_it_was(self):
        d = self.daemon(USERS, inet=OLD)
        self.rpc_as("rita", d)
        d.configure("[user:nina]\npassword=pw-nina\nrole=boss\n")
        self.assertFault(92, None, d.rpc.reloadConfig)
        self.rpc_as("rita", d)
        self.assertEqual(http_as(d, "nina", "/supervisor/getPID")[0], 401)


class Passwd(Access):
    def test_makes_the_line(self):
        d = self.daemon("", start=False, inet=OLD)
        r = d.ctl("passwd", stdin="pw-zoe\n")
        self.assertEqual((r.rc, r.err), (0, ""), r)
        self.assertRegex(r.out, r"\Apassword=\$2[aby]\$\d\d\$[./A-Za-z0-9]{53}\n\Z")
        self.assertNotEqual(d.ctl("passwd", stdin="pw-zoe\n").out, r.out)  # salted
        d.configure("[user:zoe]\nrole=read\n" + r.out)
        d.start()
        self.rpc_as("zoe", d)

    def test_is_hashed_once(self):
        d = self.daemon(USERS, inet=OLD)

        def took(user):
            self.rpc_as(user, d)
            begin = cpu_seconds(d.pid)
            for _ in range(60):
                self.assertEqual(http_as(d, user, "/supervisor/getPID")[0], 200)
            return cpu_seconds(d.pid) - begin

        self.assertLess(took("bea"), 3 * took("rita") + 1)  # 60 hashes take more than 2 s of CPU time


class AsBefore(Access):
    """Without users, tokens and the rest, nothing has changed."""

    def test_an_open_port_ignores_logins(self):
        d = self.daemon(PROGRAMS, inet=True)
        self.assertEqual([http_as(d, user, "/supervisor/getPID")[0] for user in (None, "rita")], [200, 200])

    def test_the_old_pair_may_do_everything(self):
        d = self.daemon(PROGRAMS, inet=OLD)
        wait_until(lambda: d.state("cat") == "RUNNING")
        ops = self.rpc_as("ops", d).supervisor
        self.assertIs(ops.stopProcess("cat"), True)
        self.assertEqual(ops.reloadConfig(), [[[], [], []]])
        self.assertIs(ops.shutdown(), True)
        self.assertEqual(d.wait_exit(), 0)
