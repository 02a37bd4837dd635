"""Tokens for scripts: made once, kept as a hash, good at every door, gone when they are revoked."""

import base64
import json
import os
import time
import xmlrpc.client

from harness import Case, SharedCase, cases, wait_until

CONFIG = """
[program:cat]
command=/bin/cat
startsecs=0
[program:vault]
command=/bin/cat
startsecs=0
"""
OLD = "username=ops\npassword=pw\nread_only_username=old\nread_only_password=pw"
TOKEN = r"\Asvt_[A-Za-z0-9_-]{32,}\n\Z"


def bearer(token):
    return {"Authorization": "Bearer " + token}


def as_password(token):
    return {"Authorization": "Basic " + base64.b64encode(("token:" + token).encode()).decode()}


class Tokens(Case):
    def create(self, name, *flags, d=None):
        r = (d or self.d).ctl("token", "create", name, *flags)
        if r.rc or r.err:
            self.fail("no token: %r" % r)
        self.assertRegex(r.out, TOKEN)
        return r.out.strip()

    def status(self, headers, path="/supervisor/getPID", method="GET", body=None, d=None):
        return (d or self.d).post(body, path=path, method=method, headers=headers, inet=True)[0]

    def stream(self, d, token, path="/events"):
        s = d.socket(inet=True)
        self.addCleanup(s.close)
        s.sendall(("GET %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n\r\n" % (path, token)).encode())
        self.assertIn(b" 200 ", s.recv(4000))
        return s

    def assertEnds(self, stream, seconds):
        stream.settimeout(seconds)
        while stream.recv(4000):
            pass


class Use(Tokens, SharedCase):
    CONFIG = CONFIG
    OPTIONS = dict(inet=OLD)
    WAIT = "RUNNING"

    @cases(
        rest=("/supervisor/getPID", None),
        metrics=("/metrics", None),
        page=("/ui/", None),
        xmlrpc=("/RPC2", "<methodCall><methodName>supervisor.getPID</methodName></methodCall>"),
    )
    def test_door(self, path, body):
        name = "door" + path.replace("/", ".")
        token = self.create(name)
        method = "POST" if body else "GET"
        self.assertEqual([self.status(form(token), path, method, body) for form in (bearer, as_password)], [200, 200])
        self.assertEqual(
            [self.status(form(token[:-1]), path, method, body) for form in (bearer, as_password)], [401, 401]
        )

    def test_old_clients_have_it_in_the_url(self):
        token = self.create("url")
        p = xmlrpc.client.ServerProxy("http://token:%s@127.0.0.1:%d/RPC2" % (token, self.d.port))
        self.addCleanup(p("close"))
        self.assertEqual(p.supervisor.getPID(), self.d.pid)
        self.assertFault(403, None, p.supervisor.stopProcess, "cat")  # read is what it is

    def test_supervisorctl(self):
        token = self.create("ctl", "--role", "operate")
        r = self.d.ctl("-s", "http://127.0.0.1:%d" % self.d.port, "-u", "token", "-p", token, "signal", "CONT", "cat")
        self.assertEqual((r.rc, r.out), (0, "cat: signalled\n"))

    def test_role_and_programs(self):
        token = self.create("some", "--role", "operate", "--programs", "c*")
        p = self.d.proxy(auth=("token", token), inet=True).supervisor
        self.assertEqual([i["name"] for i in p.getAllProcessInfo()], ["cat"])
        self.assertIs(p.signalProcess("cat", "CONT"), True)
        self.assertFault(403, None, p.signalProcess, "vault", "CONT")
        self.assertFault(403, None, p.reloadConfig)

    def test_list(self):
        token = self.create("listed", "--role", "operate", "--programs", "cat", "--expires", "30d")
        r = self.d.ctl("token", "list", "-o", "json")
        self.assertEqual((r.rc, r.err), (0, ""), r)
        found = {t["name"]: t for t in json.loads(r.out)}["listed"]
        self.assertEqual((found["role"], found["programs"]), ("operate", "cat"))
        members = ("name", "role", "programs", "expires", "created", "by")
        self.assertEqual([type(found.get(m)) for m in members], [str] * 6, found)
        left = time.mktime(time.strptime(found["expires"][:19], "%Y-%m-%dT%H:%M:%S")) - time.mktime(
            time.strptime(found["created"][:19], "%Y-%m-%dT%H:%M:%S")
        )
        self.assertBetween(30 * 86400 - 3700, left, 30 * 86400 + 3700)
        text = self.d.ctl("token", "list").out
        self.assertRegex(text, r"(?m)^listed\s+operate\s+cat\s")
        self.assertNotIn(token[4:], text + r.out)

    @cases(
        again=("create NAME", 1),
        unknown=("revoke NAME.2", 1),
        role=("create NAME.3 --role boss", 2),
        time=("create NAME.4 --expires soon", 2),
        flag=("create NAME.5 --rolle read", 2),
        name=("create NAME/6", 2),
    )
    def test_refused(self, words, rc):
        name = "n%d" % time.monotonic_ns()
        self.create(name)
        r = self.d.ctl("token", *words.replace("NAME", name).split())
        self.assertEqual(r.rc, rc, r)
        self.assertNotRegex(r.out, "svt_")
        self.assertTrue(r.out + r.err)

    def test_calls(self):
        if "ops.token_create" not in self.d.system.listMethods():
            self.fail("there is no ops.token_create")
        ops = self.d.proxy(auth=("ops", "pw"), inet=True).ops
        token = ops.token_create("called", {"role": "operate"})
        self.assertEqual(self.status(bearer(token)), 200)
        self.assertIn(("called", "operate", "ops"), [(t["name"], t["role"], t["by"]) for t in ops.token_list()])
        operator = self.d.proxy(auth=("token", token), inet=True).ops
        self.assertFault(403, None, operator.token_create, "child", {"role": "read"})
        ops.token_revoke("called")
        self.assertEqual(self.status(bearer(token)), 401)

    def test_wrong_ones_lock_nobody_out(self):
        token = self.create("patient")
        self.assertEqual([self.status(as_password("svt_old")) for _ in range(15)], [401] * 15)
        self.assertEqual(self.status(as_password(token)), 200)

    def test_history_knows_it(self):
        token = self.create("deploy", "--role", "operate")
        self.d.proxy(auth=("token", token), inet=True).supervisor.signalProcess("cat", "CONT")
        wait_until(
            lambda: [
                r
                for r in self.d.proxy().ops.history({})
                if r["user"] == "token:deploy" and r["method"] == "supervisor.signalProcess"
            ],
            what="its record",
        )


class Life(Tokens):
    def test_revoked(self):
        d = self.daemon(CONFIG, inet=OLD)
        token, other = self.create("one", d=d), self.create("two", d=d)
        stream, goes_on = self.stream(d, token), self.stream(d, other)
        self.assertEqual(d.ctl("token", "revoke", "one").rc, 0)
        self.assertEqual([self.status(bearer(t), d=d) for t in (token, other)], [401, 200])
        self.assertEnds(stream, 2)
        goes_on.setblocking(False)
        d.rpc.stopProcess("cat")
        wait_until(lambda: self.more(goes_on), what="an event for the other one")
        self.create("one", d=d)  # its name is free again
        self.assertEqual(self.status(bearer(token), d=d), 401)

    @staticmethod
    def more(stream):
        try:
            data = stream.recv(4000)
        except BlockingIOError:
            return False
        if not data:
            raise AssertionError("the stream of another token has ended")
        return True

    def test_over(self):
        d = self.daemon(CONFIG, inet=OLD)
        token = self.create("brief", "--expires", "6s", d=d)
        stream = self.stream(d, token)
        self.assertEqual(self.status(bearer(token), d=d), 200)
        self.assertEnds(stream, 9)
        self.assertEqual(self.status(bearer(token), d=d), 401)

    def test_kept_over_restarts_as_a_hash_only(self):
        d = self.daemon(CONFIG, inet=OLD)
        token, gone = self.create("kept", d=d), self.create("gone", d=d)
        self.assertEqual(d.ctl("token", "revoke", "gone").rc, 0)
        self.status(bearer(token), d=d)
        d.rpc.shutdown()
        d.wait_exit()
        for folder, _, names in os.walk(d.dir):
            for path in [os.path.join(folder, name) for name in names]:
                if os.path.isfile(path):
                    self.assertNotIn(token[4:].encode(), d.read(path, "rb"), path)
        d.start()
        self.assertEqual([self.status(bearer(t), d=d) for t in (token, gone)], [200, 401])


class AsBefore(Tokens):
    def test_no_token_no_entry(self):
        d = self.daemon(CONFIG, inet=OLD)
        self.assertEqual([self.status(h, d=d) for h in ({}, bearer("svt_x"), as_password("svt_x"))], [401] * 3)
