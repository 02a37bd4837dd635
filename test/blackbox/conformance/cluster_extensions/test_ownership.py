"""Exactly one: rules, leases, and what users see. What happens when an owner is lost is in test_ownership_lost_cluster.
See docs/programs/exclusive.md. Each case has a cluster of its own. Its programs run on n2, else n3, else n1; so n1, the first
Master, owns none of them.
"""

# weight: 8
import time
import xmlrpc.client

from harness import PATIENCE
from partition_harness import SLOW, NetCase, alone, app, prg, pulse, wait_until
from waiting import eventually


class Keep(NetCase):
    """What nobody has put under QUORUM."""

    def check(self, **policy):
        net = self.net(pulse("web"), alone("web", **policy))
        old = net.wait_run("web", ["n2"])
        since = net.cut(["n2"])
        new = net.wait_run("web", ["n1", "n3"])
        self.assertLess(new.first - since, 20 * SLOW)
        wait_until(lambda: net.twice("web"), what="a pulse of both copies")
        self.assertEqual([(old.pid, new.pid)], [(a.pid, b.pid) for a, b in net.twice("web")], "both parts have it")
        net.calm("web")

    def test_it_is_the_default(self):
        self.check()

    def test_it_can_be_said(self):
        self.check(partition_policy="KEEP")

    def test_without_quorum_there_is_nothing_new(self):
        """No variables, and no process beside the daemon, its programs and one watchdog where web runs."""
        net = self.net(pulse("web"), alone("web"))
        run = net.wait_run("web")
        time.sleep(3)
        (run,) = net.running("web")
        self.assertEqual(("-", []), (run.token, run.leases))
        for node in net:
            others = set(node.pids()) - set(node.pids("programs"))
            self.assertEqual(int(run.pid in node.pids()), len(others))

    def test_without_quorum_nobody_owns_anything(self):
        net = self.net(pulse("web"), alone("web"))
        net.wait_run("web")
        self.assertEqual([[]] * 3, [node.ops("owners") for node in net])


class Rules(NetCase):
    """What `check` says. The clusters are not started."""

    def refused(self, regex, *args, **more):
        try:
            net = self.net(*args, start=False, **more)
            said = "accepted: " + net.check(net["n1"])
        except AssertionError as e:
            said = str(e)
        self.assertRegex(said, "refused: .*" + regex)

    def test_a_wrong_value(self):
        self.refused(
            r"rules\.xml:3:.*application.*partition_policy.*SOMETIMES",
            pulse("web"),
            alone("web", partition_policy="SOMETIMES"),
        )
        self.refused(
            r"rules\.xml:3:.*program.*partition_policy.*quorate",
            pulse("web"),
            app("web", [prg("web", partition_policy="quorate")]),
        )

    def test_the_lease_has_limits(self):
        for lease in (1, 61, "long"):
            self.refused("ownership_lease", pulse("web"), alone("web"), lease=lease)
        for lease in (2, 60):
            net = self.net(pulse("web"), alone("web"), lease=lease, start=False)
            self.assertNotIn("ownership_lease", net.check(net["n1"]))

    def test_a_stopwaitsecs_that_does_not_fit(self):
        for seconds, warned in ((30, True), (1, False)):
            net = self.net(pulse("radar", stopwaitsecs=seconds), alone("radar", partition_policy="QUORUM"), start=False)
            found = [line for line in net.check(net["n1"]).splitlines() if "stopwaitsecs" in line]
            self.assertEqual(warned, bool(found), found)

    def test_the_program_wins(self):
        def one(name, of_application, of_program):
            return app(
                name,
                [prg(name, start_sequence=1, partition_policy=of_program)],
                start_sequence=1,
                partition_policy=of_application,
            )

        net = self.net(pulse("radar") + pulse("web"), one("radar", "KEEP", "QUORUM"), one("web", "QUORUM", "KEEP"))
        self.assertIsInstance(net.wait_run("radar").token, int)
        self.assertEqual("-", net.wait_run("web").token)


class Lease(NetCase):
    def test_what_the_process_knows(self):
        net, run = self.radar()
        run = self.assertKept(net, run, 2 * self.lease)
        ends = []
        for now, text in run.leases:
            token, until = text.split()
            self.assertEqual(run.token, int(token))
            self.assertLessEqual(float(until) - now, self.lease + 1)  # it was read a moment after now
            ends.append(float(until))
        self.assertEqual(sorted(ends), ends)
        self.assertGreater(len(set(ends)), 1)

    def test_what_users_see(self):
        net, run = self.radar()
        for node in net:
            wait_until(lambda: node.ops("owners"), what="an owner on " + node.nick)
            node.wait_process("radar", "RUNNING")
            (owner,) = node.ops("owners")
            self.assertEqual(
                {"name": "radar", "node": "n2", "token": run.token},
                {key: owner[key] for key in ("name", "node", "token")},
            )
            self.assertGreater(owner["until"], 0)
            self.assertLessEqual(owner["until"], self.lease)
            code, text = node.ctl("sstatus", "-o", "wide")
            self.assertEqual(0, code, text)
            self.assertRegex(text, r"radar .*\b%d\b" % run.token)
            self.assertRegex(node.ctl("why", "radar")[1], r"(?i)\b(own|lease)")

    def test_another_start_is_refused(self):
        net, run = self.radar()
        for node in net:
            node.wait_where("radar", ["n2"])
        with self.assertRaisesRegex(xmlrpc.client.Fault, "n2"):
            net["n3"].supervisor.startProcess("radar")
        code, text = net["n1"].ctl("start", "radar")
        self.assertNotEqual(0, code)
        self.assertIn("n2", text)
        self.assertKept(net, run, 3)

    def test_an_orderly_stop_gives_it_back(self):
        net, old = self.radar(lease=60)
        self.assertIs(True, net["n1"].supvisors.stop_process("radar"))
        net["n3"].wait_process("radar", "STOPPED")
        self.assertIs(True, net["n3"].supvisors.start_process("LOCAL", "radar", "", False))
        new = net.wait_run("radar", ["n3"])
        self.assertGreater(new.token, old.token)
        self.assertEqual([], net.twice("radar"))


class Others(NetCase):
    def test_freeze(self):
        """Nobody starts it elsewhere but a user."""
        net = self.net(pulse("ice"), alone("ice", partition_policy="FREEZE"))
        run = net.wait_run("ice", ["n2"])
        net.cut(["n2"])
        wait_until(lambda: net["n1"].sees(net["n2"]) != "RUNNING", PATIENCE, "the loss of n2")
        time.sleep(10)
        self.assertEqual([run.pid], [r.pid for r in net.runs("ice")])
        self.assertTrue(run.there)
        net["n1"].supvisors.start_process("CONFIG", "ice", "", False)
        net.wait_run("ice", ["n1", "n3"])

    def test_without_a_majority(self):
        """It is told where people look, and a start is refused with that reason."""
        net, old = self.radar()
        self.assertTaken(net, old, net.cut(["n2"]))
        here, there = net["n2"], net["n1"]
        for told in (
            lambda node: node.ctl("sstate")[1],
            lambda node: node.ctl("doctor")[1],
            lambda node: node.get("/"),
        ):
            eventually(lambda: self.assertIn("no majority", told(here)))
            self.assertNotIn("no majority", told(there))
        code, text = here.ctl("start", "radar")
        self.assertNotEqual(0, code)
        self.assertIn("no majority", text)
        with self.assertRaisesRegex(xmlrpc.client.Fault, "no majority"):
            here.supvisors.start_process("CONFIG", "radar", "", False)
        self.assertEqual(1, len(net.running("radar")))

    def test_seize(self):
        """A user starts it all the same, and the history has it."""
        net, old = self.radar()
        for nick in ("n1", "n3"):
            net[nick].kill()
        wait_until(lambda: not old.there, 20, "the end")
        node = net["n2"]
        self.assertNotEqual(0, node.ctl("seize", "radar")[0])  # there is nobody who could answer the question
        time.sleep(2)
        self.assertEqual([], net.running("radar"))
        code, text = node.ctl("seize", "radar", "--yes")
        self.assertEqual(0, code, text)
        net.wait_run("radar", ["n2"])
        eventually(lambda: self.assertRegex(node.ctl("history", "radar")[1], "(?i)seize"))

    def test_two_voters(self):
        """Both are needed. That is of little use, as they say."""
        net = self.net(
            pulse("radar"),
            app(
                "radar",
                [prg("radar", identifiers="n2,n1", start_sequence=1, running_failure_strategy="RESTART_PROCESS")],
                start_sequence=1,
                partition_policy="QUORUM",
            ),
            nodes=("n1", "n2"),
        )
        old = net.wait_run("radar", ["n2"])
        net.cut(["n2"])
        wait_until(lambda: not old.there, 20, "the end")
        time.sleep(2 * self.lease)
        (old,) = net.runs("radar")
        self.assertLease(old)
        net.calm("radar")
        self.assertRegex(net["n1"].ctl("doctor")[1], "(?i)voter")
        self.assertRegex(net["n1"].logs(), "(?i)voter")

    def test_a_job_runs_once_in_the_cluster(self):
        net = self.net(
            pulse("job", last=1, schedule="*/5 * * * * *"),
            app("job", [prg("job", identifiers="n2,n3,n1")], partition_policy="QUORUM"),
        )
        time.sleep(5)
        net.mark()
        time.sleep(20.5)
        runs = net.runs("job")
        self.assertEqual({"n2"}, {run.node for run in runs})
        self.assertIn(len(runs), (4, 5, 6))  # the first and the last one may be cut
        for run in runs:
            self.assertLease(run)
        eventually(lambda: self.assertIn("n2", net["n1"].ctl("status", "job")[1], "where it runs next"))
