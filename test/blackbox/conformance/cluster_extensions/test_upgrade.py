"""Three nodes, one of which becomes another image of itself: the others do not notice. See
docs/cluster/upgrades.md. The cases follow each other."""

# weight: 5
import os
import shutil
import threading
import time
import xmlrpc.client

import cluster_harness
from cluster_harness import (
    SUPERVISORD,
    UNKNOWN_METHOD,
    Cluster,
    ClusterCase,
    app,
    group,
    prg,
    program,
    proxy,
    rules,
    wait_until,
)
from harness import PATIENCE

C = None


def setUpModule():
    global C
    managed = [
        prg("a1", start_sequence=1, identifiers="n1"),
        prg("a2", start_sequence=2, identifiers="n2"),
        prg("a3", start_sequence=3, identifiers="n3"),
    ]
    slow = [
        prg("s1", start_sequence=1, identifiers="n2"),
        prg("s2", start_sequence=2, identifiers="n3"),
        prg("s3", start_sequence=3, identifiers="n1"),
    ]
    C = Cluster(
        programs=program("a1")
        + program("a2")
        + program("a3")
        + program("free")
        + program("num", "%(here)s/prog.sh num_%(process_num)02d", numprocs=1, process_name="num_%(process_num)02d")
        + program("s1", startsecs=4)
        + program("s2", startsecs=4)
        + program("s3", startsecs=4)
        + group("app", "a1", "a2", "a3")
        + group("slow", "s1", "s2", "s3"),
        rules=rules(app("app", managed, start_sequence=1), app("slow", slow)),
        options={"event_link": "WS"},
    )


def tearDownModule():
    if C:
        C.close()


def ops(node, method, *args):
    """ops.METHOD(*args). A node that does not know it fails the case with these words."""
    try:
        return getattr(node.rpc().ops, method)(*args)
    except xmlrpc.client.Fault as fault:
        if fault.faultCode == UNKNOWN_METHOD:
            raise AssertionError("there is no ops.%s" % method) from None
        raise


def upgrade(node):
    """To a copy of the same binary; back when the new image has taken over."""
    binary = os.path.join(node.dir, "supvisors")
    if not os.path.exists(binary):
        shutil.copyfile(cluster_harness._which(SUPERVISORD), binary)
        os.chmod(binary, 0o755)
    before = ops(node, "info")["upgrades"]
    assert ops(node, "upgrade", binary) is True

    def there():
        info = ops(node, "info")
        assert not info["last_error"], info
        return info["upgrades"] > before

    wait_until(there, PATIENCE, "the new image of %s" % node.nick)


class Watch:
    """Looks at every node without pause and keeps what is not as it was: no loss, one Master, OPERATION."""

    def __init__(self, master):
        self.master, self.odd, self.looks, self.end = master, [], 0, threading.Event()
        self.threads = [threading.Thread(target=self.look, args=(node,), daemon=True) for node in C]

    def look(self, node):
        while not self.end.wait(0.1):
            try:
                state = proxy(node.port, 30).supvisors.get_supvisors_state()
            except Exception as e:
                self.odd.append("%s does not answer: %r" % (node.nick, e))
                continue
            self.looks += 1
            seen = (state["fsm_statename"], state["master_identifier"], set(state["instance_states"].values()))
            if seen != ("OPERATION", self.master, {"RUNNING"}):
                self.odd.append("%s tells %s" % (node.nick, seen))

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        time.sleep(12)  # longer than a silent node is waited for
        self.end.set()
        for thread in self.threads:
            thread.join(40)


def pids():
    """{node: {process: pid}} of what runs."""
    return {node.nick: {i["name"]: i["pid"] for i in node.supervisor.getAllProcessInfo() if i["pid"]} for node in C}


class Unnoticed(ClusterCase):
    def check(self, *nodes):
        C["n1"].wait_process("app:a3", "RUNNING")
        C.mark()
        before, master = pids(), C.master()
        with Watch(master.ident) as watch:
            for node in nodes:
                upgrade(node)
        self.assertFalse(watch.odd, "noticed: " + "; ".join(watch.odd[:3]))
        self.assertGreater(watch.looks, 30)
        self.assertEqual((before, []), (pids(), C.activity()))
        self.assertEqual(master, C.master())

    def test_1_a_slave(self):
        self.check(next(node for node in C if node is not C.master()))

    def test_2_the_master(self):
        self.check(C.master())

    def test_3_all_one_after_the_other(self):
        self.check(*C)

    def test_4_what_users_have_changed_stays(self):
        node = C["n2"]
        self.assertIs(True, node.supvisors.start_args("free", "more words"))
        self.assertIs(True, node.supvisors.update_numprocs("num", 3))
        self.assertIs(True, node.supvisors.disable("s1"))
        wait_until(lambda: any(a[2] == "free" for a in C.activity("start")), PATIENCE, "the start of free")

        def facts():
            info = {i["name"]: i for i in node.supvisors.get_all_local_process_info()}
            return (
                info["free"]["extra_args"],
                info["free"]["pid"],
                info["s1"]["disabled"],
                sorted(name for name in info if name.startswith("num_")),
                C["n1"].process("free")["extra_args"],
                C["n1"].where("free"),
            )

        wait_until(lambda: facts()[4:] == ("more words", ["n2"]), PATIENCE, "n1 knows of it")
        before = facts()
        self.assertEqual(("more words", True, 3), (before[0], before[2], len(before[3])))
        upgrade(node)
        self.assertEqual(before, facts())
        self.assertIs(True, node.supvisors.enable("s1"))

    def test_5_a_job_of_the_master_goes_on(self):
        C.mark()
        master = C.master()
        self.assertIs(True, master.supvisors.start_application("CONFIG", "slow", False))
        wait_until(lambda: C.activity("start"), PATIENCE, "the first start")
        upgrade(master)
        wait_until(
            lambda: (
                master.application("slow")["statename"] == "RUNNING"
                and not master.supvisors.get_supvisors_state()["starting_jobs"]
            ),
            PATIENCE,
            "the end of the job",
        )
        self.assertEqual(["s1", "s2", "s3"], [a[2] for a in C.activity("start")])
        self.assertEqual([["n2"], ["n3"], ["n1"]], [master.where("slow:s%d" % i) for i in (1, 2, 3)])
