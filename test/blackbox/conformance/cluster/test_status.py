"""Status methods of the supvisors.* XML-RPC namespace: results, types and faults."""

import time

from cluster_harness import (
    APPLICATION_INFO,
    APPLICATION_RULES,
    BAD_NAME,
    FAILED,
    HOST,
    INCORRECT_PARAMETERS,
    INNER_INFO,
    INSTANCE_INFO,
    LOCAL_INFO,
    NOT_MANAGED,
    PREDICTION,
    PROCESS_INFO,
    PROCESS_RULES,
    STATE_MODES,
    SUPVISORS_STATE,
    UNKNOWN_METHOD,
    ClusterCase,
    sample,
    wait_until,
)

C = None


def setUpModule():
    global C
    C = sample()


def tearDownModule():
    if C:
        C.close()


class Case(ClusterCase):
    def setUp(self):
        self.n1, self.n2, self.n3 = C.nodes
        self.sup = self.n1.supvisors


class Methods(Case):
    NAMES = """change_log_level conciliate disable enable enable_host_statistics
        enable_process_statistics end_sync get_all_applications_info get_all_inner_process_info
        get_all_instances_info get_all_instances_state_modes get_all_local_process_info
        get_all_process_info get_api_version get_application_info get_application_rules
        get_conflicts get_inner_process_info get_instance_info get_instance_state_modes
        get_local_process_info get_master_identifier get_network_info
        get_process_info get_process_rules get_statistics_status get_strategies
        get_supvisors_state restart restart_application restart_process restart_sequence shutdown
        start_any_process start_application start_args start_process stop_application stop_process
        test_start_application test_start_process update_collecting_period
        update_numprocs""".split()

    def test_list_methods(self):
        names = self.n1.rpc().system.listMethods()
        for name in self.NAMES:
            with self.subTest(name):
                self.assertIn("supvisors." + name, names)

    def test_method_help_of_every_method(self):
        for name in self.NAMES:
            with self.subTest(name):
                self.assertTrue(self.n1.rpc().system.methodHelp("supvisors." + name).strip())

    def test_unknown_method(self):
        self.assertFault(UNKNOWN_METHOD, self.sup.no_such_method, text="UNKNOWN_METHOD")

    def test_too_few_and_too_many_parameters(self):
        self.assertFault(INCORRECT_PARAMETERS, self.sup.get_instance_info)
        self.assertFault(INCORRECT_PARAMETERS, self.sup.get_instance_info, "n1", "n2")
        self.assertFault(INCORRECT_PARAMETERS, self.sup.start_args)

    def test_api_version(self):
        self.assertEqual("0.19", self.sup.get_api_version())

    def test_multicall_reaches_supvisors(self):
        calls = [
            {"methodName": "supvisors.get_api_version", "params": []},
            {"methodName": "supvisors.get_instance_info", "params": ["zz"]},
            {"methodName": "supvisors.get_master_identifier", "params": []},
        ]
        version, fault, master = self.n1.rpc().system.multicall(calls)
        self.assertEqual("0.19", version)
        self.assertEqual(BAD_NAME, fault["faultCode"])
        self.assertEqual("n1", master["nick_identifier"])

    def test_supervisor_identification_is_the_nick(self):
        self.assertEqual(["n1", "n2", "n3"], [n.supervisor.getIdentification() for n in C])


class State(Case):
    def test_supvisors_state(self):
        state = self.sup.get_supvisors_state()
        self.assertShape(SUPVISORS_STATE, state)
        del state["now_monotonic"]
        self.assertEqual(
            {
                "identifier": self.n1.ident,
                "nick_identifier": "n1",
                "fsm_statecode": 4,
                "fsm_statename": "OPERATION",
                "degraded_mode": False,
                "discovery_mode": False,
                "master_identifier": self.n1.ident,
                "starting_jobs": [],
                "stopping_jobs": [],
                "instance_states": {i: "RUNNING" for i in C.idents("n1", "n2", "n3")},
            },
            state,
        )

    def test_every_node_says_the_same_state(self):
        seen = []
        for node in C:
            state = node.supvisors.get_supvisors_state()
            self.assertEqual(node.ident, state["identifier"])
            seen.append(
                {k: state[k] for k in ("fsm_statename", "master_identifier", "instance_states", "degraded_mode")}
            )
        self.assertEqual(seen[0], seen[1])
        self.assertEqual(seen[0], seen[2])

    def test_monotonic_time_goes_forward(self):
        first = self.sup.get_supvisors_state()["now_monotonic"]
        self.assertGreater(self.sup.get_supvisors_state()["now_monotonic"], first)

    def test_all_instances_state_modes(self):
        result = self.sup.get_all_instances_state_modes()
        self.assertEqual(C.idents("n1", "n2", "n3"), [r["identifier"] for r in result])
        for item in result:
            self.assertShape(STATE_MODES, item)
            self.assertEqual("OPERATION", item["fsm_statename"])
            self.assertIs(False, item["starting_jobs"])

    def test_instance_state_modes_by_nick_and_identifier(self):
        for name in ("n2", self.n2.ident):
            result = self.sup.get_instance_state_modes(name)
            self.assertEqual([self.n2.ident], [r["identifier"] for r in result])
            self.assertShape(STATE_MODES, result[0])

    def test_instance_state_modes_by_stereotype(self):
        result = self.sup.get_instance_state_modes("back")
        self.assertEqual(["n2", "n3"], [r["nick_identifier"] for r in result])

    def test_instance_state_modes_unknown(self):
        self.assertFault(
            BAD_NAME,
            self.sup.get_instance_state_modes,
            "nowhere",
            text="BAD_NAME: identifier=nowhere is unknown to Supvisors",
        )

    def test_master_identifier(self):
        want = {"identifier": self.n1.ident, "nick_identifier": "n1"}
        for node in C:
            self.assertEqual(want, node.supvisors.get_master_identifier())

    def test_strategies(self):
        self.assertEqual(
            {"auto-fencing": False, "starting": "CONFIG", "conciliation": "USER", "supvisors_failure": "CONTINUE"},
            self.sup.get_strategies(),
        )

    def test_conflicts_none(self):
        self.assertEqual([], self.sup.get_conflicts())


class Instances(Case):
    def test_instance_info(self):
        result = self.sup.get_instance_info("n3")
        self.assertEqual(1, len(result))
        info = result[0]
        self.assertShape(INSTANCE_INFO, info)
        self.assertEqual(
            (self.n3.ident, "n3", HOST, self.n3.port, 3, "RUNNING", 0, False),
            tuple(
                info[k]
                for k in (
                    "identifier",
                    "nick_identifier",
                    "node_name",
                    "port",
                    "statecode",
                    "statename",
                    "loading",
                    "process_failure",
                )
            ),
        )

    def test_instance_info_counters(self):
        info = self.sup.get_instance_info("n2")[0]
        self.assertGreater(info["remote_sequence_counter"], 0)
        self.assertGreater(info["local_sequence_counter"], 0)
        self.assertLess(abs(info["local_time"] - time.time()), 60)
        self.assertLess(abs(info["remote_time"] - time.time()), 60)

    def test_counters_grow(self):
        first = self.sup.get_instance_info("n2")[0]["remote_sequence_counter"]
        wait_until(lambda: self.sup.get_instance_info("n2")[0]["remote_sequence_counter"] > first, 40, "a tick of n2")

    def test_all_instances_info_sorted_by_identifier(self):
        result = self.sup.get_all_instances_info()
        self.assertEqual(sorted(C.idents("n1", "n2", "n3")), [r["identifier"] for r in result])
        for info in result:
            self.assertShape(INSTANCE_INFO, info)

    def test_instance_info_by_stereotype(self):
        self.assertEqual(["n2", "n3"], [r["nick_identifier"] for r in self.sup.get_instance_info("back")])
        self.assertEqual(["n1"], [r["nick_identifier"] for r in self.sup.get_instance_info("front")])

    def test_instance_info_unknown(self):
        self.assertFault(
            BAD_NAME, self.sup.get_instance_info, "zz", text="BAD_NAME: identifier=zz is unknown to Supvisors"
        )
        self.assertFault(BAD_NAME, self.sup.get_instance_info, "", text="BAD_NAME: identifier= is unknown to Supvisors")

    def test_network_info(self):
        info = self.sup.get_network_info(self.n2.ident)
        self.assertShape(
            {
                "identifier": str,
                "nick_identifier": str,
                "host_id": str,
                "http_port": int,
                "stereotypes": list,
                "network": dict,
            },
            info,
        )
        self.assertEqual(
            (self.n2.ident, "n2", HOST, self.n2.port, ["back"]),
            tuple(info[k] for k in ("identifier", "nick_identifier", "host_id", "http_port", "stereotypes")),
        )

    def test_network_details(self):
        network = self.sup.get_network_info(self.n1.ident)["network"]
        self.assertShape({"machine_id": str, "fqdn": str, "addresses": dict}, network)
        self.assertRegex(network["machine_id"], "^([0-9a-f]{2}:){5}[0-9a-f]{2}$")
        for name, address in network["addresses"].items():
            self.assertShape({"host_name": str, "aliases": list, "ipv4_addresses": list, "nic_info": dict}, address)
            self.assertShape({"nic_name": str, "ipv4_address": str, "netmask": str}, address["nic_info"])
            self.assertEqual(name, address["nic_info"]["nic_name"])
            self.assertFalse(address["nic_info"]["ipv4_address"].startswith("127."))

    def test_nodes_of_this_host_share_the_machine(self):
        ids = {self.sup.get_network_info(n.ident)["network"]["machine_id"] for n in C}
        self.assertEqual(1, len(ids))

    def test_network_info_unknown(self):
        # known nicknames and stereotypes are not tried: the reference answers them with HTTP 500
        self.assertFault(
            BAD_NAME, self.sup.get_network_info, "zz", text="BAD_NAME: identifier=zz is unknown to Supvisors"
        )


class Applications(Case):
    def test_application_info(self):
        info = self.sup.get_application_info("app")
        self.assertShape(APPLICATION_INFO, info)
        del info["now_monotonic"]
        self.assertEqual(
            {
                "application_name": "app",
                "managed": True,
                "statecode": 0,
                "statename": "STOPPED",
                "major_failure": False,
                "minor_failure": False,
            },
            info,
        )

    def test_unmanaged_application_info(self):
        self.assertIs(False, self.sup.get_application_info("loose")["managed"])
        self.assertIs(False, self.sup.get_application_info("only2")["managed"])

    def test_all_applications_info(self):
        result = self.sup.get_all_applications_info()
        self.assertEqual(
            {"app", "badapp", "brief", "empty", "ghost", "load", "loose", "nums", "only2", "plain", "single"},
            {r["application_name"] for r in result},
        )
        for info in result:
            self.assertShape(APPLICATION_INFO, info)

    def test_every_node_knows_every_application(self):
        names = [{r["application_name"] for r in n.supvisors.get_all_applications_info()} for n in C]
        self.assertEqual(names[0], names[1])
        self.assertEqual(names[0], names[2])

    def test_application_info_unknown(self):
        self.assertFault(
            BAD_NAME, self.sup.get_application_info, "zz", text="BAD_NAME: application=zz unknown to Supvisors"
        )

    def test_application_rules(self):
        result = self.sup.get_application_rules("app")
        self.assertShape(APPLICATION_RULES, result)
        self.assertEqual(
            {
                "application_name": "app",
                "managed": True,
                "distribution": "ALL_INSTANCES",
                "identifiers": ["*"],
                "start_sequence": 0,
                "stop_sequence": 3,
                "starting_strategy": "CONFIG",
                "starting_failure_strategy": "ABORT",
                "running_failure_strategy": "CONTINUE",
                "status_formula": "",
            },
            result,
        )

    def test_application_rules_unmanaged(self):
        self.assertEqual({"application_name": "loose", "managed": False}, self.sup.get_application_rules("loose"))

    def test_application_rules_unknown(self):
        self.assertFault(
            BAD_NAME, self.sup.get_application_rules, "zz", text="BAD_NAME: application=zz unknown to Supvisors"
        )


class Processes(Case):
    def test_process_info(self):
        result = self.sup.get_process_info("app:one")
        self.assertEqual(1, len(result))
        info = result[0]
        self.assertShape(PROCESS_INFO, info)
        for key in ("now_monotonic", "last_event_mtime"):
            del info[key]
        self.assertEqual(
            {
                "application_name": "app",
                "process_name": "one",
                "statecode": 0,
                "statename": "STOPPED",
                "expected_exit": True,
                "identifiers": [],
                "extra_args": "",
            },
            info,
        )

    def test_process_info_of_a_group(self):
        result = self.sup.get_process_info("nums:*")
        self.assertEqual(["num_00", "num_01", "num_02"], sorted(r["process_name"] for r in result))

    def test_process_info_short_name(self):
        self.assertEqual("plain", self.sup.get_process_info("plain")[0]["process_name"])
        self.assertEqual("plain", self.sup.get_process_info("plain:plain")[0]["process_name"])

    def test_process_info_faults(self):
        for namespec, text in (
            ("app:zz", "process=zz unknown in application=app"),
            ("zz:one", "application=zz unknown to Supvisors"),
            ("one", "application=one unknown to Supvisors"),
            ("app", "process=app unknown in application=app"),
            ("zz:*", "application=zz unknown to Supvisors"),
        ):
            with self.subTest(namespec):
                self.assertFault(BAD_NAME, self.sup.get_process_info, namespec, text="BAD_NAME: " + text)

    def test_all_process_info(self):
        result = self.sup.get_all_process_info()
        self.assertEqual(18, len(result))
        for info in result:
            self.assertShape(PROCESS_INFO, info)
        self.assertIn(("only2", "only2"), [(r["application_name"], r["process_name"]) for r in result])

    def test_local_process_info(self):
        info = self.sup.get_local_process_info("nums:num_02")
        self.assertShape(LOCAL_INFO, info)
        self.assertEqual(
            ("num_02", "nums", 0, "STOPPED", 0, 2, "num", False, True, True, 0, 10),
            tuple(
                info[k]
                for k in (
                    "name",
                    "group",
                    "state",
                    "statename",
                    "pid",
                    "process_index",
                    "program_name",
                    "disabled",
                    "has_stdout",
                    "has_stderr",
                    "startsecs",
                    "stopwaitsecs",
                )
            ),
        )

    def test_local_process_info_faults(self):
        self.assertFault(BAD_NAME, self.sup.get_local_process_info, "zz", text="BAD_NAME: zz")
        self.assertFault(BAD_NAME, self.sup.get_local_process_info, "only2", text="BAD_NAME: only2")

    def test_all_local_process_info(self):
        self.assertEqual(17, len(self.sup.get_all_local_process_info()))
        result = self.n2.supvisors.get_all_local_process_info()
        self.assertEqual(18, len(result))
        for info in result:
            self.assertShape(LOCAL_INFO, info)

    def test_inner_process_info(self):
        result = self.sup.get_inner_process_info("n2", "only2")
        self.assertEqual(1, len(result))
        self.assertShape(INNER_INFO, result[0])
        self.assertEqual("only2", result[0]["program_name"])

    def test_inner_process_info_of_a_group(self):
        result = self.sup.get_inner_process_info("n1", "app:*")
        self.assertEqual(["one", "three", "two"], sorted(r["name"] for r in result))

    def test_inner_process_info_faults(self):
        self.assertFault(
            BAD_NAME,
            self.sup.get_inner_process_info,
            "zz",
            "app:one",
            text="BAD_NAME: identifier=zz is unknown to Supvisors",
        )
        self.assertFault(
            BAD_NAME, self.sup.get_inner_process_info, "n1", "zz", text="BAD_NAME: application=zz unknown to Supvisors"
        )
        self.assertFault(FAILED, self.sup.get_inner_process_info, "n1", "only2", text="FAILED: only2 unknown on n1")

    def test_all_inner_process_info(self):
        self.assertEqual(18, len(self.sup.get_all_inner_process_info("n2")))
        self.assertEqual(17, len(self.sup.get_all_inner_process_info("n3")))
        self.assertEqual(35, len(self.sup.get_all_inner_process_info("back")))

    def test_process_rules(self):
        result = self.sup.get_process_rules("app:one")
        self.assertEqual(1, len(result))
        # Supvisors documents the member loading, but does not send it.
        self.assertEqual(10, result[0].pop("loading", 10))
        self.assertShape(PROCESS_RULES, result[0])
        self.assertEqual(
            {
                "application_name": "app",
                "process_name": "one",
                "identifiers": ["*"],
                "start_sequence": 1,
                "stop_sequence": 1,
                "required": True,
                "wait_exit": False,
                "expected_loading": 10,
                "starting_failure_strategy": "ABORT",
                "running_failure_strategy": "CONTINUE",
            },
            result[0],
        )

    def test_process_rules_of_a_group(self):
        result = {r["process_name"]: r for r in self.sup.get_process_rules("app:*")}
        self.assertEqual({"one", "two", "three"}, set(result))
        self.assertEqual(
            (["n2"], 2, 1), tuple(result["two"][k] for k in ("identifiers", "start_sequence", "stop_sequence"))
        )

    def test_process_rules_of_an_unmanaged_program(self):
        self.assertEqual(
            (["*"], 0, 0),
            tuple(
                self.sup.get_process_rules("loose:lo1")[0][k]
                for k in ("identifiers", "start_sequence", "stop_sequence")
            ),
        )

    def test_process_rules_faults(self):
        self.assertFault(BAD_NAME, self.sup.get_process_rules, "zz")
        self.assertFault(
            BAD_NAME, self.sup.get_process_rules, "app:zz", text="BAD_NAME: process=zz unknown in application=app"
        )


class Predictions(Case):
    def test_start_application(self):
        result = self.sup.test_start_application("CONFIG", "app")
        for item in result:
            self.assertShape(PREDICTION, item)
        self.assertEqual(
            [("one", "RUNNING", "", [self.n1.ident]), ("two", "RUNNING", "", [self.n2.ident])],
            [(r["process_name"], r["state"], r["forced_reason"], r["running_identifiers"]) for r in result],
        )

    def test_start_application_leaves_everything_stopped(self):
        self.sup.test_start_application("CONFIG", "app")
        self.assertEqual("STOPPED", self.sup.get_application_info("app")["statename"])
        self.assertEqual({"STOPPED"}, {r["statename"] for r in self.sup.get_process_info("app:*")})

    def test_start_application_without_sequence(self):
        self.assertEqual([], self.sup.test_start_application("CONFIG", "empty"))

    def test_start_application_single_instance(self):
        result = self.sup.test_start_application("CONFIG", "single")
        self.assertEqual([[self.n3.ident]] * 2, [r["running_identifiers"] for r in result])

    def test_start_process(self):
        result = self.sup.test_start_process("LOCAL", "loose:*")
        self.assertEqual(["lo1", "lo2"], sorted(r["process_name"] for r in result))
        self.assertEqual([[self.n1.ident]] * 2, [r["running_identifiers"] for r in result])

    def test_start_process_is_local_to_the_node_asked(self):
        result = self.n3.supvisors.test_start_process("LOCAL", "plain")
        self.assertEqual([self.n3.ident], result[0]["running_identifiers"])

    def test_start_process_without_resource(self):
        result = self.sup.test_start_process("LOCAL", "only2")
        self.assertShape(PREDICTION, result[0])
        self.assertEqual(
            ("FATAL", "No resource available", []),
            tuple(result[0][k] for k in ("state", "forced_reason", "running_identifiers")),
        )

    def test_faults(self):
        self.assertFault(
            INCORRECT_PARAMETERS,
            self.sup.test_start_process,
            7,
            "plain",
            regex=r"value=7 - integer expected in \[0, 1, 2, 3, 4, 5\]$",
        )
        self.assertFault(BAD_NAME, self.sup.test_start_process, "CONFIG", "zz")
        self.assertFault(INCORRECT_PARAMETERS, self.sup.test_start_application, "ANY", "app")
        self.assertFault(BAD_NAME, self.sup.test_start_application, "CONFIG", "zz")
        self.assertFault(NOT_MANAGED, self.sup.test_start_application, "CONFIG", "loose", text="NOT_MANAGED: loose")
