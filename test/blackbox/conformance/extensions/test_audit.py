"""The audit trail: who did what through which door, and whether somebody has touched the file since."""

import base64
import hashlib
import json
import os
import xmlrpc.client

from harness import Case, SharedCase, cases, wait_until

CONFIG = """
[program:cat]
command=/bin/cat
startsecs=0
[program:manual]
command=/bin/sleep 1000
autostart=false
startsecs=0
"""
LOGIN = "username=ops\npassword=pw\nread_only_username=old\nread_only_password=pw"
MEMBERS = set("id time node kind name state user address door method result text args prev".split())


def sha(line):
    return hashlib.sha256(line.encode()).hexdigest()


class Audit(Case):
    def story(self, d):
        """Five calls that act, one that is refused, one that only looks."""
        d.wait_state("cat", "RUNNING")
        ops = d.proxy(auth=("ops", "pw"), inet=True).supervisor
        ops.startProcess("manual")
        ops.sendProcessStdin("cat", "hunter2-7391\n")
        ops.getAllProcessInfo()
        try:
            d.proxy(auth=("old", "pw"), inet=True).supervisor.stopProcess("cat")
        except xmlrpc.client.Fault:
            pass
        for sig in ("CONT", "WINCH", "URG"):
            ops.signalProcess("cat", sig)

    def export(self, d, *flags):
        r = d.ctl("audit", "export", *flags)
        if r.rc or r.err:
            self.fail("no audit export: %r" % r)
        return r.out.splitlines()

    def verify(self, d, lines=None):
        args = []
        if lines is not None:
            args = [d.write("copy.jsonl", "".join(line + "\n" for line in lines).encode())]
        return d.ctl("audit", "verify", *args)


class Trail(Audit, SharedCase):
    CONFIG = CONFIG
    OPTIONS = dict(inet=LOGIN, supervisord="audit=true\nidentifier=box1")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.story(cls(), cls.d)

    def records(self):
        return [json.loads(line) for line in self.export(self.d)]

    def find(self, method, **members):
        found = [r for r in self.records() if r["method"] == method and all(r[k] == v for k, v in members.items())]
        self.assertTrue(found, "no record of %s with %r" % (method, members))
        return found[0]

    def test_members(self):
        for r in self.records():
            self.assertEqual(MEMBERS - set(r), set(), r)
            self.assertEqual((r["node"], type(r["id"]), type(r["args"])), ("box1", int, list))
        ids = [r["id"] for r in self.records()]
        self.assertEqual(ids, list(range(ids[0], ids[0] + len(ids))))

    def test_a_call(self):
        r = self.find("supervisor.startProcess")
        self.assertEqual(
            (r["kind"], r["user"], r["address"], r["door"], r["result"], r["args"][0]),
            ("command", "ops", "127.0.0.1", "xmlrpc", "ok", "manual"),
        )

    def test_a_refusal(self):
        r = self.find("supervisor.stopProcess")
        self.assertEqual((r["kind"], r["user"], r["args"][0]), ("refused", "old", "cat"))
        self.assertTrue(r["result"].startswith("FORBIDDEN"), r)

    def test_what_was_sent_is_blanked(self):
        self.assertEqual(self.find("supervisor.sendProcessStdin")["args"], ["cat", "***"])
        self.assertNotIn("hunter2", "\n".join(self.export(self.d)))

    def test_looking_leaves_no_line(self):
        self.assertEqual([r for r in self.records() if r["method"].startswith("supervisor.get")], [])

    def test_chain_with_standard_tools(self):
        lines = self.export(self.d)
        self.assertEqual([json.loads(line)["prev"] for line in lines[1:]], [sha(line) for line in lines[:-1]])
        self.assertEqual(json.loads(lines[-1])["kind"], "seal")

    def test_verify(self):
        lines = self.export(self.d)
        for r in (self.verify(self.d), self.verify(self.d, lines)):
            self.assertEqual((r.rc, r.out.split()[:1]), (0, ["ok"]), r)

    @cases(changed=("changed",), missing=("missing",), extra=("extra",))
    def test_finds_what_is(self, what):
        lines = self.export(self.d)
        at = [i for i, line in enumerate(lines) if "WINCH" in line][0]
        number = json.loads(lines[at])["id"]
        if what == "changed":
            lines[at] = lines[at].replace("WINCH", "WUNCH")
        elif what == "missing":
            del lines[at]
        else:
            lines.insert(at, lines[at])
        r = self.verify(self.d, lines)
        self.assertEqual(r.rc, 1, r)
        self.assertIn("%s %d" % (what, number), r.out.splitlines())

    def test_finds_a_new_chain(self):
        lines = self.export(self.d)
        at = [i for i, line in enumerate(lines) if "WINCH" in line][0]
        old, lines[at] = lines[at], lines[at].replace("WINCH", "WUNCH")
        for i in range(at + 1, len(lines)):
            before, old = sha(old), lines[i]
            lines[i] = lines[i].replace(before, sha(lines[i - 1]))
        r = self.verify(self.d, lines)
        self.assertEqual((r.rc, r.out.split()[:1]), (1, ["changed"]), r)

    def test_finds_a_cut_end(self):
        lines = self.export(self.d)
        last = max(i for i, line in enumerate(lines) if json.loads(line)["kind"] == "command")
        r = self.verify(self.d, lines[: last + 1])
        self.assertEqual((r.rc, r.out.split()[:1]), (1, ["missing"]), r)


class Kept(Audit):
    def test_goes_on_after_a_restart_and_tells_what_was_changed_meanwhile(self):
        d = self.daemon(CONFIG, inet=LOGIN, supervisord="audit=true")
        self.story(d)
        d.rpc.shutdown()
        d.wait_exit()
        files = [os.path.join(f, n) for f, _, names in os.walk(d.dir) for n in names if n == "audit.jsonl"]
        self.assertEqual(len(files), 1, "no audit.jsonl in the state folder")
        text = d.read(files[0])
        self.assertEqual(json.loads(text.splitlines()[-1])["kind"], "seal")
        d.start()
        self.assertEqual(self.verify(d).rc, 0)
        self.assertEqual(self.export(d)[: len(text.splitlines())], text.splitlines())
        d.rpc.shutdown()
        d.wait_exit()
        number = [json.loads(line)["id"] for line in text.splitlines() if "WINCH" in line][0]
        d.write(files[0], d.read(files[0], "rb").replace(b"WINCH", b"WUNCH"))
        d.start()
        r = self.verify(d)
        self.assertEqual(r.rc, 1, r)
        self.assertIn("changed %d" % number, r.out.splitlines())


class History(Audit):
    """All of it is in the history, without any option."""

    def setUp(self):
        self.d = self.daemon(CONFIG, inet=LOGIN)
        self.d.wait_state("cat", "RUNNING")

    def http(self, user, path, body=None):
        headers = {
            "Content-Type": "application/json",
            "Authorization": "Basic " + base64.b64encode(user.encode()).decode(),
        }
        status, _, data = self.d.post(
            body, path=path, inet=True, headers=headers, method="GET" if body is None else "POST"
        )
        return status, data

    def find(self, **members):
        def look():
            status, data = self.http("ops:pw", "/ops/history?since=1h")
            if status != 200:
                self.fail("there is no /ops/history: %s" % status)
            return [r for r in json.loads(data) if all(r[k] == v for k, v in members.items())]

        return wait_until(look, what="a record with %r" % members)[-1]

    @cases(
        rest=("rest", "/supervisor/signalProcess/cat/CONT", "", 200),
        page=("page", "/ui/api/jobs", '{"action": "signal", "target": "cat", "signal": "CONT"}', 202),
    )
    def test_door(self, door, path, body, status):
        self.assertEqual(self.http("ops:pw", path, body)[0], status)
        r = self.find(door=door, method="supervisor.signalProcess", kind="command")
        self.assertEqual((r["user"], r["address"], r["result"]), ("ops", "127.0.0.1", "ok"))
        self.assertEqual(self.http("old:pw", path, body)[0], 403)
        self.find(door=door, kind="refused", user="old")

    def test_text_of_a_stranger_stays_text(self):
        stranger = "<img src=x>\x1b[2J"
        self.assertEqual(self.http(stranger + ":guess", "/supervisor/getPID")[0], 401)
        self.find(kind="refused", user=stranger)
        r = self.d.ctl("history", "--since", "1h")
        self.assertIn(r"<img src=x>\x1b[2J", r.out)
        self.assertNotIn("\x1b", r.out)
        self.assertNotIn(b"<img src=x>", self.http("ops:pw", "/ui/events")[1])

    def test_verify_without_a_trail(self):
        r = self.verify(self.d)
        self.assertEqual(r.rc, 1, r)
        self.assertIn("audit=true", r.out + r.err)
