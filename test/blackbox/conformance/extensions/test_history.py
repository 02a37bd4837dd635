"""History and why: what happened, for which reason, and who did it."""

import json
import os
import pwd
import signal
import time
import xmlrpc.client

from harness import PATIENCE, Case, SharedCase, cases, read_line, wait_until

TIME = r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$"
MEMBERS = dict.fromkeys("time node kind name state user address door method result text".split(), str)
MEMBERS["id"] = int
ME = pwd.getpwuid(os.getuid()).pw_name

CONFIG = """
[program:cat]
command=/bin/cat
startsecs=0
[program:manual]
command=/bin/sleep 1000
autostart=false
startsecs=0
[program:quits]
command=@DIR@/quits
startretries=1
[program:gone]
command=/no/such/thing
startretries=0
[program:victim]
command=/bin/sleep 1000
startsecs=0
autorestart=false
"""
QUITS = 'echo "cannot reach the database db1"\nexit 3\n'


def ok(result):
    """What a command printed that had nothing to complain of."""
    if result.rc or result.err:
        raise AssertionError("the command failed: %r" % result)
    return result.out


def find(d, timeout=PATIENCE, **members):
    """The newest record with these members; what was just done may take a moment."""

    def look():
        found = [r for r in d.proxy().ops.history({}) if all(r.get(k) == v for k, v in members.items())]
        return found and found[-1]

    return wait_until(look, timeout, what="a record with %r" % members)


class Story(SharedCase):
    """A user stops cat, a signal kills victim, quits and gone cannot run, we start manual."""

    CONFIG = CONFIG
    OPTIONS = dict(inet="username=ops\npassword=pw", scripts={"quits": QUITS}, supervisord="identifier=box1")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        d = cls.d
        d.wait_state("cat", "RUNNING")
        d.wait_state("victim", "RUNNING")
        d.wait_state("gone", "FATAL")
        d.wait_state("quits", "FATAL")
        d.proxy(auth=("ops", "pw"), inet=True).supervisor.stopProcess("cat")
        os.kill(d.info("victim")["pid"], signal.SIGKILL)
        d.wait_state("victim", "EXITED")
        d.ctl("start", "manual")

    def test_members(self):
        records = self.d.proxy().ops.history()
        self.assertTrue(records)
        for r in records:
            self.assertEqual({k: type(r.get(k)) for k in MEMBERS}, MEMBERS, r)
            self.assertRegex(r["time"], TIME)
            self.assertEqual(r["node"], "box1")
            self.assertIn(r["kind"], ("process", "command", "refused", "master", "config", "daemon"))

    def test_ids_and_times_grow(self):
        records = self.d.proxy().ops.history({"n": 100})
        ids = [r["id"] for r in records]
        self.assertEqual(ids, list(range(ids[0], ids[0] + len(ids))))
        self.assertEqual([r["time"] for r in records], sorted(r["time"] for r in records))

    @cases(
        a_user=("cat", "STOPPED", "ops", "127.0.0.1", "xmlrpc"),
        an_account=("manual", "RUNNING", ME, "unix", "xmlrpc"),
        nobody=("victim", "EXITED", "", "", ""),
    )
    def test_who_caused_it(self, name, state, user, address, door):
        r = find(self.d, kind="process", name=name, state=state)
        self.assertEqual((r["user"], r["address"], r["door"]), (user, address, door), r)

    def test_the_call_itself(self):
        r = find(self.d, kind="command", name="cat", method="supervisor.stopProcess")
        self.assertEqual((r["user"], r["address"], r["result"]), ("ops", "127.0.0.1", "ok"))
        self.assertIn("ops", r["text"])

    def test_a_call_that_failed(self):
        with self.assertRaises(xmlrpc.client.Fault):
            self.rpc.stopProcess("gone")
        r = find(self.d, kind="command", name="gone", method="supervisor.stopProcess")
        self.assertTrue(r["result"].startswith("NOT_RUNNING"), r)

    def test_who_only_looks_leaves_no_record(self):
        self.d.ctl("status")
        self.rpc.getAllProcessInfo()
        find(self.d, kind="command", method="supervisor.startProcess")
        methods = {r["method"] for r in self.d.proxy().ops.history({"since": "1h"})}
        self.assertEqual([m for m in methods if ".get" in m or m.startswith("system.")], [])

    @cases(
        name=(["cat"], lambda r: r["name"] == "cat"),
        pattern=(["--", "v*"], lambda r: r["name"] == "victim"),
        user=(["--by", "ops"], lambda r: r["user"] == "ops"),
    )
    def test_filters(self, args, keep):
        args = [a for a in args if a != "--"]
        every = self.d.proxy().ops.history({"since": "1h"})
        out = ok(self.d.ctl("history", "--since", "1h", "-o", "json", *args))
        got = [json.loads(line) for line in out.splitlines()]
        self.assertTrue(got)
        self.assertEqual(got, [r for r in every if keep(r)])

    def test_history_in_words(self):
        out = ok(self.d.ctl("history", "cat"))
        lines = out.splitlines()
        at = {word: [i for i, line in enumerate(lines) if word in line] for word in ("RUNNING", "STOPPED")}
        self.assertTrue(at["RUNNING"] and at["STOPPED"], out)
        self.assertLess(at["RUNNING"][0], at["STOPPED"][-1])  # oldest first
        self.assertTrue(any("ops" in line and "127.0.0.1" in line for line in lines), out)

    @cases(
        hours=("1h",),
        both=("1h30m",),
        days=("2d",),
        utc=("%Y-%m-%dT%H:%M:%SZ",),
        local=("%Y-%m-%d %H:%M:%S",),
        minute=("%Y-%m-%d %H:%M",),
        clock=("%H:%M",),
    )
    def test_since_and_until(self, form):
        ago = time.time() - 3600
        value = time.strftime(form, time.gmtime(ago) if "Z" in form else time.localtime(ago))
        self.assertIn("STOPPED", ok(self.d.ctl("history", "cat", "--since", value)))
        self.assertEqual(ok(self.d.ctl("history", "cat", "--until", value)), "")

    def test_a_time_that_is_none(self):
        r = self.d.ctl("history", "--since", "soonish")
        self.assertEqual((r.rc, r.out), (2, ""), r)
        self.assertIn("soonish", r.err)

    def test_rest(self):
        self.assertEqual(
            self.get("/ops/history?names=cat&since=1h"), self.d.proxy().ops.history({"names": ["cat"], "since": "1h"})
        )
        self.assertEqual(self.get("/ops/why/cat")["state"], "STOPPED")

    def get(self, path):
        status, headers, body = self.d.post(None, path=path, method="GET")
        self.assertEqual((path, status), (path, 200))
        return json.loads(body)

    @cases(
        a_user=("cat", "STOPPED", "by ops from 127.0.0.1"),
        an_account=("manual", "RUNNING", "by %s from unix" % ME),
        status=("quits", "FATAL", "status 3"),
        last_words=("quits", "FATAL", "cannot reach the database db1"),
        signal=("victim", "EXITED", "SIGKILL"),
        no_file=("gone", "FATAL", "/no/such/thing"),
    )
    def test_why(self, name, state, reason):
        out = ok(self.d.ctl("why", name))
        self.assertIn(state, out.splitlines()[0])
        self.assertIn(name, out.splitlines()[0])
        self.assertIn(reason, out)

    def test_why_as_data(self):
        why = self.d.proxy().ops.why("cat")
        self.assertEqual((why["name"], why["state"]), ("cat", "STOPPED"))
        self.assertIn("by ops", why["text"])
        times = [c["time"] for c in why["causes"]]
        self.assertTrue(times)
        self.assertEqual(times, sorted(times, reverse=True))
        self.assertIn("ops", [c["user"] for c in why["causes"]])
        self.assertEqual(json.loads(ok(self.d.ctl("why", "cat", "-o", "json"))), why)

    def test_why_of_nothing(self):
        r = self.d.ctl("why", "nope")
        self.assertEqual((r.rc, r.out), (1, "nope: ERROR (no such process)\n"), r)
        self.assertFault(10, None, self.d.proxy().ops.why, "nope")


class Lasting(Case):
    def again(self, d):
        d._rpc = None
        d.start()

    @cases(orderly=(signal.SIGTERM,), killed=(signal.SIGKILL,))
    def test_the_history_survives_the_daemon(self, sig):
        d = self.daemon("[program:cat]\ncommand=/bin/cat\nstartsecs=0\n")
        d.wait_state("cat", "RUNNING")
        d.ctl("stop", "cat")
        before = find(d, kind="process", name="cat", state="STOPPED")
        d.signal(sig)
        d.wait_exit()
        self.again(d)
        records = d.proxy().ops.history({"since": "1h"})
        self.assertIn(before, records)
        ids = [r["id"] for r in records]
        self.assertEqual(ids, list(range(ids[0], ids[0] + len(ids))))
        self.assertIn("daemon", [r["kind"] for r in records if r["id"] > before["id"]])

    def test_follow(self):
        d = self.daemon("[program:cat]\ncommand=/bin/cat\nstartsecs=0\n")
        d.wait_state("cat", "RUNNING")
        p = d.ctl_start("history", "-f", "-o", "json", "cat")
        try:

            def until(state):
                while True:
                    line = read_line(p)
                    self.assertEqual(line[:1], b"{", line)
                    r = json.loads(line)
                    if r["state"] == state:
                        return r

            until("RUNNING")
            d.rpc.stopProcess("cat")
            self.assertEqual(until("STOPPED")["user"], ME)
        finally:
            p.kill()
            p.communicate()

    def test_a_wrong_login_is_refused_and_kept(self):
        d = self.daemon("", inet="username=ops\npassword=pw")
        for auth in (None, ("mallory", "guess-4711")):
            with self.assertRaises(xmlrpc.client.ProtocolError):
                d.proxy(auth=auth, inet=True).supervisor.getState()
        r = find(d, kind="refused")
        self.assertEqual((r["user"], r["address"]), ("mallory", "127.0.0.1"))
        refused = [r for r in d.proxy().ops.history({}) if r["kind"] == "refused"]
        self.assertEqual(len(refused), 1)  # a call without a login is no attempt
        self.assertNotIn("guess-4711", json.dumps(refused))

    def test_input_is_not_kept(self):
        d = self.daemon("[program:cat]\ncommand=/bin/cat\nstartsecs=0\nstdout_logfile=@DIR@/cat.out\n")
        d.wait_state("cat", "RUNNING")
        d.rpc.sendProcessStdin("cat", "password is hunter2-7391\n")
        find(d, kind="command", method="supervisor.sendProcessStdin", name="cat")
        self.assertNotIn("hunter2-7391", json.dumps(d.proxy().ops.history({"since": "1h"})))

    def test_a_new_configuration(self):
        d = self.daemon("[program:cat]\ncommand=/bin/cat\nstartsecs=0\n")
        d.configure("[program:cat]\ncommand=/bin/cat\nstartsecs=0\n[program:fresh]\ncommand=/bin/cat\n")
        d.ctl("update")
        self.assertIn("fresh", find(d, kind="config")["text"])
