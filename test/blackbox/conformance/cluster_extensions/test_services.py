"""Clients find a program on whichever node it runs: endpoints, DNS and templates of three nodes. See docs/programs/discovery.md."""

# weight: 2
import json
import os
import socket
import urllib.request

from cluster_harness import HOST, Cluster, ClusterCase, app, group, prg, program, rules, table, wait_until
from harness import PATIENCE
from lookup import ask
from waiting import eventually

C = None
# n1 has no service_address
ADDRESS = {"n1": socket.gethostbyname(HOST), "n2": "10.77.0.2", "n3": "10.77.0.3"}
LINES = '{{range service "web"}}{{.Node}} {{.Address}}:{{.Port}} {{.Name}}\n{{else}}none\n{{end}}'


def setUpModule():
    """web runs on n3 and can move to n2; each runs everywhere; solo is known to n3 alone."""
    global C
    programs = (
        program("web", service="web:8000")
        + group("shop", "web")
        + program("each", service="each:9000", autostart="true")
        + program("slow", service="slow:8100", pre_stop="/bin/sh -c 'until test -e %(here)s/go; do sleep 0.1; done'")
        + "[template:web]\nsource=%(here)s/web.tmpl\ntarget=%(here)s/web.txt\n"
    )
    C = Cluster(
        programs={
            "n1": programs,
            "n2": programs,
            "n3": programs + program("solo", service="solo:7000", autostart="true"),
        },
        rules=rules(
            app("shop", [prg("web", identifiers="n3,n2", start_sequence=1, running_failure_strategy="RESTART_PROCESS")])
        ),
        node_options={n: {"service_address": ADDRESS[n]} for n in ("n2", "n3")},
        start=False,
    )
    for node in C:
        node.write("web.tmpl", LINES)
        with open(node.conf, "a") as stream:
            stream.write("[dns_server]\nport=127.0.0.1:%d\n" % (node.port + 2))
        node.start()
    C.wait_operation()
    C["n1"].supvisors.start_process("CONFIG", "shop:web")
    C["n1"].wait_where("shop:web", ["n3"])


def tearDownModule():
    if C:
        C.close()


def endpoints(node, name):
    """(node, address, port, process) of each."""
    return [(e["node"], e["address"], e["port"], e["name"]) for e in node.rpc().ops.services({"names": [name]})]


def lookup(node, name, kind="A"):
    return ask(node.port + 2, name + ".service.supvisors", kind)


class Case(ClusterCase):
    def everywhere(self, name, want):
        """All nodes that are up come to the same answer."""
        for node in C.up():
            wait_until(
                lambda: endpoints(node, name) == want, PATIENCE, "%s of %s on %s" % (want, name, node.nick), 0.05
            )


class Endpoints(Case):
    def test_each_node_answers_for_all(self):
        self.everywhere("web", [("n3", "10.77.0.3", 8000, "shop:web")])
        self.everywhere("each", [(n, ADDRESS[n], 9000, "each") for n in ("n1", "n2", "n3")])
        for node in C:
            code, text = node.ctl("services", "web", "each")
            want = [["each", ADDRESS[n] + ":9000", "each", n] for n in ADDRESS] + [
                ["web", "10.77.0.3:8000", "shop:web", "n3"]
            ]
            self.assertEqual((0, want), (code, table(text)))

    def test_dns(self):
        for node in C:
            wait_until(lambda: lookup(node, "web").values("A") == ["10.77.0.3"], PATIENCE, "the address")
            eventually(lambda: self.assertEqual(sorted(ADDRESS.values()), lookup(node, "each").values("A")))
            answer = lookup(node, "_each._tcp", "SRV")
            found = {
                address
                for _, _, _, target in answer.values("SRV")
                for name, _, _, address in answer.additional
                if name == target
            }
            self.assertEqual((3, set(ADDRESS.values())), (len(answer.values("SRV")), found))

    def test_prometheus(self):
        url = "http://%s:%d/ops/services?names=each&format=prometheus" % (HOST, C["n2"].port)
        with urllib.request.urlopen(url, timeout=20) as answer:
            found = {target: group["labels"] for group in json.load(answer) for target in group["targets"]}
        self.assertEqual(
            {ADDRESS[n] + ":9000": n for n in ADDRESS},
            {t: labels["__meta_supvisors_node"] for t, labels in found.items()},
        )

    def test_service_of_one_node_is_known_to_all(self):
        C["n3"].supervisor.stopProcess("solo")
        self.everywhere("solo", [])
        self.assertEqual(["NOERROR", "NXDOMAIN"], [lookup(C["n1"], name).code for name in ("solo", "nowhere")])
        C["n3"].supervisor.startProcess("solo")
        self.everywhere("solo", [("n3", "10.77.0.3", 7000, "solo")])

    def test_leaves_everywhere_before_its_signal(self):
        C["n2"].supervisor.startProcess("slow")
        self.everywhere("slow", [("n2", "10.77.0.2", 8100, "slow")])
        C["n2"].supervisor.stopProcess("slow", False)
        self.everywhere("slow", [])
        self.assertEqual(
            [], [line for line in C.activity("stop") if line[2] == "slow"], "it was stopped before all nodes had heard"
        )
        C["n2"].write("go", "")
        wait_until(lambda: [line for line in C.activity("stop") if line[2] == "slow"], PATIENCE, "its signal")

    def test_templates_of_other_nodes_follow(self):
        def text(node):
            with open(os.path.join(node.dir, "web.txt")) as stream:
                return stream.read()

        def everywhere(want):
            for node in C:
                wait_until(lambda: text(node) == want, PATIENCE, "%r on %s" % (want, node.nick))

        everywhere("n3 10.77.0.3:8000 shop:web\n")
        C["n1"].supvisors.stop_process("shop:web")
        everywhere("none\n")
        C["n1"].supvisors.start_process("CONFIG", "shop:web")
        everywhere("n3 10.77.0.3:8000 shop:web\n")


class Zloss(Case):
    """Last, for it takes n3 away."""

    @classmethod
    def setUpClass(cls):
        C["n1"].wait_where("shop:web", ["n3"])
        C["n3"].kill()

    def test_failover_moves_the_endpoint(self):
        C["n1"].wait_where("shop:web", ["n2"])
        self.everywhere("web", [("n2", "10.77.0.2", 8000, "shop:web")])
        self.assertEqual(["10.77.0.2"], lookup(C["n1"], "web").values("A"))

    def test_what_the_lost_node_offered(self):
        self.everywhere("each", [(n, ADDRESS[n], 9000, "each") for n in ("n1", "n2")])
        self.everywhere("solo", [])
        self.assertEqual(("NOERROR", []), (lookup(C["n1"], "solo").code, lookup(C["n1"], "solo").answers))
