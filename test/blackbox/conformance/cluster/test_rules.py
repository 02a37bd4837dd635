"""Rules files: every element, patterns, models, aliases, signs, files that are wrong."""

# weight: 2
from cluster_harness import NOT_MANAGED, Cluster, ClusterCase, alias, app, group, model, prg, program, rules

K = {}


def setUpModule():
    names = [
        "full",
        "deflt",
        "prg_a",
        "prg_ab",
        "other",
        "m1",
        "m2",
        "m3",
        "m4",
        "k1",
        "k2",
        "st1",
        "al1",
        "al2",
        "sup",
        "form",
    ]
    programs = "".join(program(n) for n in names)
    for name in ("hash", "hsub", "at", "asub"):
        programs += program(
            name, "%%(here)s/prog.sh %s_%%(process_num)02d" % name, numprocs=5, process_name=name + "_%(process_num)02d"
        )
    programs += "".join(program("dup%d" % i) for i in range(1, 6))
    programs += (
        group("app_full", "full", "deflt")
        + group("pat", "prg_a", "prg_ab", "other")
        + group("mod", "m1", "m2", "m3", "m4")
        + group("user_01", "dup1")
        + group("user_02", "dup2")
        + group("user_05", "dup3")
        + group("user_x", "dup4")
        + group("team_1", "dup5")
        + group("signs", "hash", "hsub", "at", "asub")
        + group("where", "k1", "k2", "st1", "al1", "al2")
        + group("second", "sup")
        + group("formula", "form")
    )
    first = rules(
        alias("outer", "inner,n1"),
        alias("inner", "n3"),
        alias("late", "outer"),
        model("top", identifiers="n2", start_sequence=4, expected_loading=7, required="true"),
        model("mid", reference="top", expected_loading=8, running_failure_strategy="RESTART_PROCESS"),
        model("low", reference="mid", wait_exit="true"),
        model("sub", reference="low", stop_sequence=9),
        app(
            "app_full",
            [
                prg(
                    "full",
                    identifiers="n1,n3",
                    start_sequence=2,
                    stop_sequence=5,
                    required="true",
                    wait_exit="true",
                    expected_loading=33,
                    starting_failure_strategy="CONTINUE",
                    running_failure_strategy="RESTART_APPLICATION",
                )
            ],
            distribution="SINGLE_NODE",
            identifiers="n2,n1",
            start_sequence=0,
            stop_sequence=6,
            starting_strategy="MOST_LOADED_NODE",
            starting_failure_strategy="STOP",
            running_failure_strategy="RESTART_PROCESS",
            operational_status="any('full') or 'deflt'",
        ),
        app(
            "pat",
            [
                prg(pattern="prg_", expected_loading=1),
                prg(pattern="prg_ab", expected_loading=2),
                prg("prg_a", expected_loading=3),
            ],
        ),
        app(
            "mod",
            [
                prg("m1", reference="top"),
                prg("m2", reference="mid", start_sequence=1),
                prg("m3", reference="low"),
                prg("m4", reference="nothing", expected_loading=4),
            ],
        ),
        app(pattern=r"user_\d+", start_sequence=0, stop_sequence=2, distribution="SINGLE_INSTANCE", identifiers="#"),
        app(
            "signs",
            [
                prg(pattern="hash_", identifiers="#", start_sequence=50),
                prg(pattern="hsub_", identifiers="#,n3,n2", start_sequence=50),
                prg(pattern="at_", identifiers="@", start_sequence=50),
                prg(pattern="asub_", identifiers="@,n3", start_sequence=50),
            ],
        ),
        app(
            "where",
            [
                prg("k1", identifiers="*"),
                prg("k2", identifiers="n2,*,n1"),
                prg("st1", identifiers="blue"),
                prg("al1", identifiers="outer"),
                prg("al2", identifiers="late,n2,n2"),
            ],
        ),
    )
    second = rules(
        app("second", [prg("sup", expected_loading=12)], starting_strategy="LOCAL"),
        app("formula", [prg("form")], operational_status="all('.*') and not 'nobody'"),
        app("app_full", [prg("deflt", expected_loading=99)], stop_sequence=1),
    )
    K["main"] = Cluster(
        programs=programs,
        rules={"rules_1.xml": first, "rules_2.xml": second},
        wait=False,
        node_options={"n2": {"stereotypes": "blue,red"}},
    )
    one = dict(nodes=("n1",), programs=program("p") + group("a", "p"), wait=False)
    good = app("a", [prg("p", expected_loading=11)])
    K["malformed"] = Cluster(rules='<root><application name="a">', **one)
    K["unknown"] = Cluster(rules=rules(good, '<application name="b"><colour>1</colour></application>'), **one)
    K["value"] = Cluster(
        rules={"rules_a.xml": rules(good), "rules_b.xml": rules(app("b", start_sequence="first"))}, **one
    )
    K["load"] = Cluster(rules=rules(app("a", [prg("p", expected_loading=150)])), **one)
    K["enum"] = Cluster(rules=rules(app("a", [], starting_strategy="NOPE")), **one)
    K["negative"] = Cluster(
        rules=rules(app("a", [prg("p", start_sequence=-1, stop_sequence=-5)], start_sequence=-2)), **one
    )
    K["formula"] = Cluster(rules=rules(app("a", [prg("p", expected_loading=11)], operational_status="any(")), **one)


def tearDownModule():
    for cluster in K.values():
        cluster.close()


class Case(ClusterCase):
    def setUp(self):
        self.c = K["main"].wait_operation()
        self.sup = self.c["n1"].supvisors

    def app(self, name):
        return self.sup.get_application_rules(name)

    def prg(self, namespec, *keys):
        info = self.sup.get_process_rules(namespec)[0]
        # Supvisors documents the member loading, but does not send it.
        self.assertEqual(info["expected_loading"], info.pop("loading", info["expected_loading"]))
        if keys:
            return info[keys[0]] if len(keys) == 1 else tuple(info[k] for k in keys)
        return info


class Elements(Case):
    def test_every_element_of_an_application(self):
        self.assertEqual(
            {
                "application_name": "app_full",
                "managed": True,
                "distribution": "SINGLE_NODE",
                "identifiers": ["n2", "n1"],
                "start_sequence": 0,
                "stop_sequence": 6,
                "starting_strategy": "MOST_LOADED_NODE",
                "starting_failure_strategy": "STOP",
                "running_failure_strategy": "RESTART_PROCESS",
                "status_formula": "any('full') or 'deflt'",
            },
            self.app("app_full"),
        )

    def test_every_element_of_a_program(self):
        self.assertEqual(
            {
                "application_name": "app_full",
                "process_name": "full",
                "identifiers": ["n1", "n3"],
                "start_sequence": 2,
                "stop_sequence": 5,
                "required": True,
                "wait_exit": True,
                "expected_loading": 33,
                "starting_failure_strategy": "CONTINUE",
                "running_failure_strategy": "RESTART_APPLICATION",
            },
            self.prg("app_full:full"),
        )

    def test_program_without_rule_takes_the_strategies_of_the_application(self):
        self.assertEqual(
            {
                "application_name": "app_full",
                "process_name": "deflt",
                "identifiers": ["*"],
                "start_sequence": 0,
                "stop_sequence": 0,
                "required": False,
                "wait_exit": False,
                "expected_loading": 0,
                "starting_failure_strategy": "STOP",
                "running_failure_strategy": "RESTART_PROCESS",
            },
            self.prg("app_full:deflt"),
        )

    def test_stop_sequence_is_the_start_sequence_by_default(self):
        self.assertEqual((4, 4), self.prg("mod:m1", "start_sequence", "stop_sequence"))

    def test_same_rules_on_every_node(self):
        for name in ("app_full", "user_01", "second"):
            self.assertEqual(1, len({str(n.supvisors.get_application_rules(name)) for n in self.c}))


class Patterns(Case):
    def test_program_name_before_patterns(self):
        self.assertEqual(3, self.prg("pat:prg_a", "expected_loading"))

    def test_longest_match_of_the_patterns(self):
        self.assertEqual(2, self.prg("pat:prg_ab", "expected_loading"))

    def test_no_match(self):
        self.assertEqual(0, self.prg("pat:other", "expected_loading"))

    def test_application_pattern(self):
        self.assertEqual((True, 2), (self.app("user_01")["managed"], self.app("user_01")["stop_sequence"]))
        self.assertEqual({"application_name": "user_x", "managed": False}, self.app("user_x"))
        self.assertIs(False, self.app("team_1")["managed"])


class Models(Case):
    KEYS = ("identifiers", "start_sequence", "expected_loading", "required", "running_failure_strategy", "wait_exit")

    def test_reference(self):
        self.assertEqual((["n2"], 4, 7, True, "CONTINUE", False), self.prg("mod:m1", *self.KEYS))

    def test_reference_of_a_reference(self):
        self.assertEqual((["n2"], 1, 8, True, "RESTART_PROCESS", False), self.prg("mod:m2", *self.KEYS))

    def test_depth_is_three(self):
        # program, low, mid are read; top is too far
        self.assertEqual((["*"], 0, 8, False, "RESTART_PROCESS", True), self.prg("mod:m3", *self.KEYS))

    def test_unknown_model_is_ignored(self):
        self.assertEqual((["*"], 0, 4, False, "CONTINUE", False), self.prg("mod:m4", *self.KEYS))


class Identifiers(Case):
    def test_star(self):
        self.assertEqual(["*"], self.prg("where:k1", "identifiers"))
        self.assertEqual(["*"], self.prg("where:k2", "identifiers"))

    def test_stereotype_is_kept_as_written(self):
        self.assertEqual(["blue"], self.prg("where:st1", "identifiers"))
        result = self.sup.test_start_process("CONFIG", "where:st1")
        self.assertEqual([self.c["n2"].ident], result[0]["running_identifiers"])

    def test_alias_of_a_later_alias(self):
        self.assertEqual(["n3", "n1"], self.prg("where:al1", "identifiers"))
        result = self.sup.test_start_process("CONFIG", "where:al1")
        self.assertEqual([self.c["n3"].ident], result[0]["running_identifiers"])

    def test_alias_of_an_earlier_alias_is_left(self):
        self.assertEqual(["outer", "n2"], self.prg("where:al2", "identifiers"))
        # what is left of the unknown alias is discarded
        result = self.sup.test_start_process("CONFIG", "where:al2")
        self.assertEqual([self.c["n2"].ident], result[0]["running_identifiers"])

    def test_application_hashtag(self):
        idents = self.c.idents("n1", "n2", "n3")
        self.assertEqual([idents[0]], self.app("user_01")["identifiers"])
        self.assertEqual([idents[1]], self.app("user_02")["identifiers"])
        # 5 applications at least for 3 nodes: the list starts again
        self.assertEqual([idents[1]], self.app("user_05")["identifiers"])

    def test_signs(self):
        self.sup.test_start_application("CONFIG", "signs")
        idents = dict(zip(self.c.idents("n1", "n2", "n3"), ("n1", "n2", "n3")))
        got = {}
        for info in self.sup.get_process_rules("signs:*"):
            got[info["process_name"]] = "".join(idents.get(i, i) for i in info["identifiers"])
        for name, want in (
            ("hash", ["n1", "n2", "n3", "n1", "n2"]),
            ("hsub", ["n3", "n2", "n3", "n2", "n3"]),
            ("at", ["n1", "n2", "n3", "", ""]),
            ("asub", ["n3", "", "", "", ""]),
        ):
            with self.subTest(name):
                self.assertEqual(want, [got["%s_%02d" % (name, i)] for i in range(5)])


class Files(Case):
    def test_second_file(self):
        self.assertEqual("LOCAL", self.app("second")["starting_strategy"])
        self.assertEqual(12, self.prg("second:sup", "expected_loading"))
        self.assertEqual("all('.*') and not 'nobody'", self.app("formula")["status_formula"])

    def test_first_file_wins(self):
        self.assertEqual(6, self.app("app_full")["stop_sequence"])
        self.assertEqual(0, self.prg("app_full:deflt", "expected_loading"))


class Wrong(ClusterCase):
    """The node runs all the same. One wrong file and none of them is applied."""

    def node(self, name):
        c = K[name].wait_operation()
        return c["n1"].supvisors

    def test_files_that_are_refused(self):
        for name in ("malformed", "unknown", "value", "load", "enum"):
            with self.subTest(name):
                sup = self.node(name)
                self.assertEqual({"application_name": "a", "managed": False}, sup.get_application_rules("a"))
                self.assertEqual(0, sup.get_process_rules("a:p")[0]["expected_loading"])

    def test_unmanaged_applications_still_start_by_process(self):
        sup = self.node("malformed")
        self.assertIs(True, sup.start_process("CONFIG", "a:p"))
        self.assertFault(NOT_MANAGED, sup.start_application, "CONFIG", "a")

    def test_negative_sequence_is_ignored(self):
        sup = self.node("negative")
        info = sup.get_application_rules("a")
        self.assertEqual((True, 0, 0), (info["managed"], info["start_sequence"], info["stop_sequence"]))
        info = sup.get_process_rules("a:p")[0]
        self.assertEqual((0, 0), (info["start_sequence"], info["stop_sequence"]))

    def test_wrong_formula_is_ignored(self):
        sup = self.node("formula")
        self.assertEqual((True, ""), tuple(sup.get_application_rules("a")[k] for k in ("managed", "status_formula")))
        self.assertEqual(11, sup.get_process_rules("a:p")[0]["expected_loading"])
