"""Exactly one: what becomes of a process whose owner is lost, and what its owner does not lose it by. See
docs/programs/exclusive.md. Each case has a cluster of its own; its program runs on n2, else n3, else n1, and n1 is the first
Master.
"""

# weight: 9
import os
import re
import shutil
import time

import cluster_harness
from harness import PATIENCE
from partition_harness import SLOW, SUPERVISORD, NetCase, wait_until


class Lost(NetCase):
    """The owner is lost in one way or another."""

    def test_cut_off(self):
        net, old = self.radar()
        new = self.assertTaken(net, old, net.cut(["n2"]))
        net.heal()
        net.wait_operation()
        self.assertEqual([old.pid, new.pid], [run.pid for run in net.runs("radar")])
        self.assertEqual([new.pid], [run.pid for run in net.running("radar")])

    def test_cut_off_it_has_its_time_to_stop(self):
        net, old = self.radar(stop=4, stopwaitsecs=6, options={"node_timeout": None, "ownership_lease": None})
        self.lease = 15
        self.assertTaken(net, old, net.cut(["n2"]))
        old = net.runs("radar")[0]
        self.assertIsNotNone(old.told, "SIGTERM came")
        self.assertGreaterEqual(old.last - old.told, 4)

    def test_cut_off_it_does_not_listen(self):
        net, old = self.radar(stop=1000, stopwaitsecs=1)
        self.assertTaken(net, old, net.cut(["n2"]))

    def test_a_power_cut(self):
        net, old = self.radar()
        since = time.monotonic()
        net["n2"].kill()
        new = self.assertTaken(net, old, since)
        net["n2"].start()
        net.wait_operation()
        self.assertEqual([new.pid], [run.pid for run in net.running("radar")])
        self.assertEqual([], net.twice("radar"))

    def test_the_daemon_is_killed(self):
        net, old = self.radar()
        since = time.monotonic()
        net["n2"].kill(children=False)
        self.assertTaken(net, old, since)

    def test_the_daemon_is_frozen(self):
        net, old = self.radar()
        since = time.monotonic()
        net["n2"].freeze("daemon")
        new = self.assertTaken(net, old, since)
        net["n2"].thaw()
        net.wait_operation()
        self.assertEqual([old.pid, new.pid], [run.pid for run in net.runs("radar")])

    def test_daemon_and_program_are_frozen(self):
        net, old = self.radar()
        since = time.monotonic()
        net["n2"].freeze("programs")
        self.assertTaken(net, old, since)

    def test_the_others_are_lost(self):
        """Who is alone ends it, and has it again when there is a majority."""
        net, old = self.radar()
        for nick in ("n1", "n3"):
            net[nick].kill()
        wait_until(lambda: not old.there, 20, "the end")
        time.sleep(self.lease)
        (old,) = net.runs("radar")
        self.assertLease(old)
        net["n1"].start()
        new = net.wait_run("radar")
        self.assertGreaterEqual(new.token, old.token)

    def test_a_start_that_waits_says_why(self):
        net, old = self.radar(lease=20)
        net.cut(["n2"])

        def why():
            return re.search(r"waiting for the lease of n2, (\d+) s", net["n1"].ctl("why", "radar")[1])

        self.assertLessEqual(int(wait_until(why, PATIENCE, "the reason").group(1)), 20)
        self.assertEqual([old.pid], [run.pid for run in net.runs("radar")])


class Untouched(NetCase):
    """The owner keeps its lease, and the process does not notice."""

    def test_the_master_is_cut_off(self):
        net, run = self.radar()
        self.assertEqual("n1", net.master().nick)
        net.cut(["n1"])
        wait_until(lambda: net["n2"].master() != net["n1"].ident, PATIENCE, "another Master")
        self.assertKept(net, run, 2 * self.lease)
        net.heal()
        net.wait_operation()
        self.assertKept(net, run, 1)

    def test_an_upgrade_in_place(self):
        net, run = self.radar()
        node = net["n2"]
        binary = os.path.join(node.dir, "supvisors")
        shutil.copyfile(cluster_harness._which(SUPERVISORD), binary)
        os.chmod(binary, 0o755)
        self.assertIs(True, node.ops("upgrade", binary))
        wait_until(lambda: node.ops("info")["upgrades"] == 1, PATIENCE, "the new image")
        self.assertKept(net, run, 2 * self.lease)

    def test_a_daemon_that_comes_back(self):
        net, run = self.radar(lease=20, daemon=["leftovers=keep"])
        net["n2"].kill(children=False)
        net["n2"].start()
        self.assertKept(net, run, 30)

    def test_a_voter_is_replaced(self):
        """A host with the name of a lost one, and an empty disk, votes like any other: n2 and it are a majority."""
        net, run = self.radar()
        node = net["n3"]
        node.kill()
        node.lose_disk()
        node.start()
        net.wait_operation()
        time.sleep(15 * SLOW)
        net["n1"].kill()
        self.assertKept(net, run, 3 * self.lease)
