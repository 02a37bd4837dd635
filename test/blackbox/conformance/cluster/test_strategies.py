"""Choice of the node: starting strategies and expected_loading (all the nodes share one host, whose
load is the sum of theirs and may not exceed 100)."""

# weight: 3
from cluster_harness import ABNORMAL_TERMINATION, Cluster, ClusterCase, app, group, prg, program, rules, wait_until

C = None


def setUpModule():
    global C
    names = ("w10", "w20", "w30", "x10", "x20", "x45", "x60", "y5", "only3", "c1", "c2", "c3")
    text = rules(
        app("w", [prg("w10", expected_loading=10), prg("w20", expected_loading=20), prg("w30", expected_loading=30)]),
        app(
            "x",
            [
                prg("x10", expected_loading=10),
                prg("x20", expected_loading=20),
                prg("x45", expected_loading=45),
                prg("x60", expected_loading=60),
            ],
        ),
        app("y", [prg("y5", expected_loading=5, identifiers="n3,n1"), prg("only3", identifiers="n3")]),
        app("c", [prg(pattern="c", expected_loading=10, start_sequence=1)], starting_strategy="LESS_LOADED"),
    )
    C = Cluster(
        programs="".join(program(n) for n in names)
        + group("w", "w10", "w20", "w30")
        + group("x", "x10", "x20", "x45", "x60")
        + group("y", "y5", "only3")
        + group("c", "c1", "c2", "c3"),
        rules=text,
    )


def tearDownModule():
    if C:
        C.close()


class Strategies(ClusterCase):
    def setUp(self):
        C.wait_operation()
        self.n1 = C["n1"]
        self.sup = self.n1.supvisors

    def tearDown(self):
        for info in self.sup.get_all_process_info():
            if info["identifiers"]:
                self.sup.stop_process("%(application_name)s:%(process_name)s" % info)
        wait_until(lambda: self.loads() == [0, 0, 0], 40, "no load")

    def loads(self):
        return [self.sup.get_instance_info(n.nick)[0]["loading"] for n in C]

    def start(self, namespec, strategy, node=None):
        (node or self.n1).supvisors.start_process(strategy, namespec)
        self.n1.wait_process(namespec, "RUNNING")
        return self.n1.where(namespec)

    def on(self, **places):
        """{nick: program of w}: started there."""
        for nick, name in places.items():
            C[nick].supervisor.startProcess("w:" + name)
            self.n1.wait_where("w:" + name, [nick])
        want = [int(places[n.nick][1:]) if n.nick in places else 0 for n in C]
        wait_until(lambda: self.loads() == want, 20, "loads %s" % want)

    def test_config_takes_the_first_of_the_list(self):
        self.on(n1="w30")
        self.assertEqual(["n1"], self.start("x:x10", "CONFIG"))

    def test_config_follows_the_rule(self):
        self.assertEqual(["n3"], self.start("y:y5", "CONFIG"))

    def test_less_loaded(self):
        self.on(n1="w20", n2="w10", n3="w30")
        self.assertEqual(["n2"], self.start("x:x10", "LESS_LOADED"))
        wait_until(lambda: self.loads() == [20, 20, 30], 20)

    def test_most_loaded(self):
        self.on(n1="w20", n2="w10", n3="w30")
        self.assertEqual(["n3"], self.start("x:x10", "MOST_LOADED"))
        wait_until(lambda: self.loads() == [20, 10, 40], 20)

    def test_less_loaded_node(self):
        self.on(n1="w20", n2="w30", n3="w10")
        self.assertEqual(["n3"], self.start("x:x10", "LESS_LOADED_NODE"))

    def test_most_loaded_node(self):
        self.on(n1="w20", n2="w30", n3="w10")
        self.assertEqual(["n2"], self.start("x:x10", "MOST_LOADED_NODE"))

    def test_strategies_by_number(self):
        self.on(n1="w20", n2="w10", n3="w30")
        for number, nick in enumerate(("n1", "n2", "n3", "n1", "n2", "n3")):
            with self.subTest(number):
                result = self.sup.test_start_process(number, "x:x10")
                self.assertEqual([C[nick].ident], result[0]["running_identifiers"])

    def test_local(self):
        self.on(n1="w20", n2="w10", n3="w30")
        self.assertEqual(["n3"], self.start("x:x20", "LOCAL", C["n3"]))

    def test_local_out_of_the_rule(self):
        self.assertFault(ABNORMAL_TERMINATION, self.sup.start_process, "LOCAL", "y:only3")
        self.assertEqual(["n3"], self.start("y:only3", "LOCAL", C["n3"]))

    def test_limit_of_the_host(self):
        # 60 on the three instances: 45 more is too much, anywhere
        self.on(n1="w20", n2="w10", n3="w30")
        for strategy in ("CONFIG", "LESS_LOADED", "MOST_LOADED", "LOCAL", "LESS_LOADED_NODE", "MOST_LOADED_NODE"):
            with self.subTest(strategy):
                result = self.sup.test_start_process(strategy, "x:x45")[0]
                self.assertEqual(
                    ("FATAL", "No resource available", []),
                    (result["state"], result["forced_reason"], result["running_identifiers"]),
                )
        self.assertFault(
            ABNORMAL_TERMINATION,
            self.sup.start_process,
            "CONFIG",
            "x:x45",
            text="ABNORMAL_TERMINATION: failed to start x:x45",
        )
        self.assertEqual("FATAL", self.n1.process("x:x45")["statename"])

    def test_exactly_one_hundred(self):
        self.on(n1="w30", n2="w10")
        self.assertEqual(["n1"], self.start("x:x60", "CONFIG"))
        wait_until(lambda: self.loads() == [90, 10, 0], 20)

    def test_application_spread_by_its_own_strategy(self):
        # the requests of the same step count as load
        self.sup.start_application("LESS_LOADED", "c")
        for i in (1, 2, 3):
            self.n1.wait_process("c:c%d" % i, "RUNNING")
        self.assertEqual(["n1", "n2", "n3"], sorted(self.n1.where("c:c%d" % i)[0] for i in (1, 2, 3)))

    def test_application_gathered(self):
        self.on(n2="w10")
        self.sup.start_application("MOST_LOADED", "c")
        for i in (1, 2, 3):
            self.n1.wait_process("c:c%d" % i, "RUNNING")
        self.assertEqual({"n2"}, {self.n1.where("c:c%d" % i)[0] for i in (1, 2, 3)})
