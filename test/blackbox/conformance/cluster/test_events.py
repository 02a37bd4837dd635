"""Event interface: websocket and ZMQ links."""

# weight: 3
import json
import os
import signal
import socket
import time

from cluster_harness import (
    APPLICATION_INFO,
    HOST,
    INSTANCE_INFO,
    PROCESS_INFO,
    SUPVISORS_STATE,
    ClusterCase,
    WsEvents,
    ZmqEvents,
    sample,
)

C = None

PROCESS_EVENT = {
    "identifier": str,
    "nick_identifier": str,
    "name": str,
    "group": str,
    "state": int,
    "now": float,
    "now_monotonic": float,
    "pid": int,
    "expected": bool,
    "spawnerr": str,
    "extra_args": str,
    "disabled": bool,
    "event_mtime": float,
}
HOST_STATS = {
    "identifier": str,
    "now_monotonic": float,
    "target_period": float,
    "period": list,
    "cpu": list,
    "mem": float,
    "net_io": dict,
    "disk_io": dict,
    "disk_usage": dict,
}
PROCESS_STATS = {
    "namespec": str,
    "identifier": str,
    "pid": int,
    "now_monotonic": float,
    "target_period": float,
    "period": list,
    "cpu": float,
    "mem": float,
}


def setUpModule():
    global C
    C = sample(
        options={"event_link": "WS", "stats_enabled": "ALL", "stats_collecting_period": "1", "stats_periods": "2"},
        node_options={"n2": {"event_link": "ZMQ"}, "n3": {"event_link": "NONE"}},
    )


def tearDownModule():
    if C:
        C.close()


class Case(ClusterCase):
    def setUp(self):
        C.wait_operation()
        self.n1, self.n2, self.n3 = C.nodes
        self.sup = self.n1.supvisors
        self.links = []

    def tearDown(self):
        for link in self.links:
            link.close()
        for info in self.sup.get_all_process_info():
            if info["identifiers"]:
                self.sup.stop_process("%(application_name)s:%(process_name)s" % info)

    def ws(self, path="all", node=None):
        link = WsEvents((node or self.n1).event_port, path)
        self.links.append(link)
        time.sleep(0.5)
        return link

    def zmq(self, *headers):
        link = ZmqEvents(self.n2.event_port, *headers)
        self.links.append(link)
        time.sleep(1.5)
        return link


class Websocket(Case):
    def test_handshake(self):
        link = self.ws()
        self.assertEqual(101, link.status)
        self.assertIn("sec-websocket-accept: " + link.accept_expected.lower(), link.response.lower())

    def test_message_is_a_json_couple_of_text(self):
        link = self.ws()
        link.wait("instance")
        self.assertEqual({1}, set(link.opcodes))
        for text in list(link.raw):
            header, body = json.loads(text)
            self.assertIsInstance(header, str)
            self.assertIsInstance(body, dict)

    def test_instance(self):
        link = self.ws("instance")
        for node in C:
            body = link.wait("instance", lambda b: b["nick_identifier"] == node.nick)
            self.assertShape(INSTANCE_INFO, body)
            self.assertEqual((node.ident, 3, "RUNNING"), (body["identifier"], body["statecode"], body["statename"]))

    def test_supvisors(self):
        link = self.ws("supvisors")
        self.sup.start_process("CONFIG", "app:one")
        body = link.wait("supvisors", lambda b: b["starting_jobs"])
        self.assertShape(SUPVISORS_STATE, body)
        self.assertEqual(([self.n1.ident], "OPERATION"), (body["starting_jobs"], body["fsm_statename"]))
        self.assertEqual(self.n1.ident, body["identifier"])
        link.wait("supvisors", lambda b: not b["starting_jobs"])

    def test_supvisors_stopping_jobs_of_another_node(self):
        self.sup.start_process("CONFIG", "app:one")
        link = self.ws("supvisors")
        self.n3.supvisors.stop_process("app:one")
        link.wait("supvisors", lambda b: b["stopping_jobs"] == [self.n3.ident])

    def test_process_status(self):
        link = self.ws("process")
        self.sup.start_process("LOCAL", "app:one", "-e 1")
        link.wait("process", lambda b: b["statename"] == "STARTING")
        body = link.wait("process", lambda b: b["statename"] == "RUNNING")
        self.assertShape(PROCESS_INFO, body)
        self.assertEqual(
            ("app", "one", 20, [self.n1.ident], "-e 1"),
            tuple(body[k] for k in ("application_name", "process_name", "statecode", "identifiers", "extra_args")),
        )
        self.sup.stop_process("app:one")
        link.wait("process", lambda b: b["statename"] == "STOPPING")
        body = link.wait("process", lambda b: b["statename"] == "STOPPED")
        self.assertEqual([], body["identifiers"])
        self.assertEqual([10, 20, 40, 0], [b["statecode"] for b in link.all("process")])

    def test_process_event_of_another_node(self):
        link = self.ws("event")
        self.n2.supvisors.start_process("LOCAL", "app:two")
        body = link.wait("event", lambda b: b["state"] == 20)
        self.assertShape(PROCESS_EVENT, body)
        self.assertEqual(
            (self.n2.ident, "n2", "app", "two", True, "", False),
            tuple(
                body[k] for k in ("identifier", "nick_identifier", "group", "name", "expected", "spawnerr", "disabled")
            ),
        )
        self.assertEqual(self.n2.supvisors.get_local_process_info("app:two")["pid"], body["pid"])
        self.assertLess(abs(body["now"] - time.time()), 60)

    def test_unexpected_exit(self):
        self.sup.start_process("LOCAL", "plain")
        link = self.ws("event/process")
        os.kill(self.sup.get_local_process_info("plain")["pid"], signal.SIGKILL)
        event = link.wait("event", lambda b: b["state"] == 100)
        self.assertIs(False, event["expected"])
        status = link.wait("process", lambda b: b["statename"] == "EXITED")
        self.assertIs(False, status["expected_exit"])

    def test_application(self):
        link = self.ws("application")
        self.sup.start_process("LOCAL", "app:one")
        body = link.wait("application", lambda b: b["statename"] == "STARTING")
        self.assertShape(APPLICATION_INFO, body)
        self.assertEqual(("app", True, 1), (body["application_name"], body["managed"], body["statecode"]))
        link.wait("application", lambda b: b["statename"] == "RUNNING")
        self.sup.stop_process("app:one")
        link.wait("application", lambda b: b["statename"] == "STOPPED")

    def test_unmanaged_application(self):
        link = self.ws("application")
        self.sup.start_process("LOCAL", "plain")
        body = link.wait("application", lambda b: b["statename"] == "RUNNING")
        self.assertEqual(("plain", False), (body["application_name"], body["managed"]))

    def test_deleted_process(self):
        for node in C:
            node.supvisors.update_numprocs("num", 4)
        link = self.ws("event/process")
        for node in C:
            node.supvisors.update_numprocs("num", 3)
        body = link.wait("process", lambda b: b["statecode"] == -1)
        self.assertShape(PROCESS_INFO, body)
        self.assertEqual(
            ("nums", "num_03", "DELETED"), tuple(body[k] for k in ("application_name", "process_name", "statename"))
        )
        # the reference leaves most keys out of this event
        body = link.wait("event", lambda b: b["state"] == -1)
        self.assertEqual(("nums", "num_03"), (body["group"], body["name"]))

    def test_disabled_process(self):
        link = self.ws("event")
        self.sup.disable("lo1")
        body = link.wait("event", lambda b: b["disabled"])
        self.assertEqual(("loose", "lo1"), (body["group"], body["name"]))
        self.sup.enable("lo1")
        link.wait("event", lambda b: not b["disabled"])

    def test_host_statistics(self):
        link = self.ws("hstats")
        for node in C:
            body = link.wait("hstats", lambda b: b["identifier"] == node.ident, timeout=60)
            self.assertShape(HOST_STATS, body)
            self.assertEqual((2.0, 2), (body["target_period"], len(body["period"])))
            self.assertGreaterEqual(len(body["cpu"]), 2)
            for value in body["cpu"] + [body["mem"]] + list(body["disk_usage"].values()):
                self.assertIsInstance(value, float)
                self.assertTrue(0 <= value <= 100.5, value)
            for values in list(body["net_io"].values()) + list(body["disk_io"].values()):
                self.assertEqual([float, float], [type(v) for v in values])

    def test_process_statistics(self):
        self.sup.start_process("LOCAL", "plain")
        pid = self.sup.get_local_process_info("plain")["pid"]
        link = self.ws("pstats")
        body = link.wait("pstats", lambda b: b["namespec"] == "plain" and b["pid"] == pid and b["period"], timeout=60)
        self.assertShape(PROCESS_STATS, body)
        self.assertEqual((self.n1.ident, 2.0), (body["identifier"], body["target_period"]))
        body = link.wait("pstats", lambda b: b["namespec"] == "supervisord", timeout=60)
        self.assertShape(PROCESS_STATS, body)


class Filters(Case):
    def test_all(self):
        link = self.ws("all")
        self.sup.start_process("LOCAL", "app:one")
        for header in ("supvisors", "instance", "application", "process", "event", "hstats", "pstats"):
            link.wait(header, timeout=60)

    def test_one_header(self):
        link = self.ws("process")
        self.sup.start_process("LOCAL", "app:one")
        link.wait("process", lambda b: b["statename"] == "RUNNING")
        time.sleep(6)
        self.assertEqual({"process"}, link.headers())

    def test_two_headers(self):
        link = self.ws("application/event")
        self.sup.start_process("LOCAL", "app:one")
        link.wait("event", lambda b: b["state"] == 20)
        link.wait("application", lambda b: b["statename"] == "RUNNING")
        self.assertEqual({"application", "event"}, link.headers())

    def test_all_with_another(self):
        link = self.ws("process/all")
        link.wait("instance")

    def test_unknown_header_and_nothing(self):
        links = [self.ws("nothing"), self.ws("")]
        witness = self.ws("all")
        self.sup.start_process("LOCAL", "app:one")
        witness.wait("event", lambda b: b["state"] == 20)
        witness.wait("instance")
        self.assertEqual([set(), set()], [link.headers() for link in links])
        self.assertEqual([False, False], [link.closed for link in links])

    def test_several_clients(self):
        links = [self.ws("process") for _ in range(4)]
        self.sup.start_process("LOCAL", "app:one")
        for link in links:
            link.wait("process", lambda b: b["statename"] == "RUNNING")

    def test_a_client_that_leaves_disturbs_nobody(self):
        first, second = self.ws("process"), self.ws("process")
        first.close()
        self.sup.start_process("LOCAL", "app:one")
        second.wait("process", lambda b: b["statename"] == "RUNNING")

    def test_no_link(self):
        with self.assertRaises(OSError):
            socket.create_connection((HOST, self.n3.event_port), 5).close()


class Zmq(Case):
    def test_everything(self):
        link = self.zmq()
        self.sup.start_process("LOCAL", "app:one")
        shapes = {
            "supvisors": SUPVISORS_STATE,
            "instance": INSTANCE_INFO,
            "application": APPLICATION_INFO,
            "process": PROCESS_INFO,
            "event": PROCESS_EVENT,
            "hstats": HOST_STATS,
            "pstats": PROCESS_STATS,
        }
        for header, shape in shapes.items():
            self.assertShape(shape, link.wait(header, timeout=60))
        self.assertEqual({2}, set(link.parts))

    def test_subscription(self):
        link = self.zmq("process", "supvisors")
        self.sup.start_process("LOCAL", "app:one")
        link.wait("process", lambda b: b["statename"] == "RUNNING")
        link.wait("supvisors")
        self.assertEqual({"process", "supvisors"}, link.headers())

    def test_the_publisher_is_the_node_asked(self):
        link = self.zmq("supvisors")
        self.sup.start_process("LOCAL", "app:one")
        body = link.wait("supvisors", lambda b: b["starting_jobs"])
        self.assertEqual((self.n2.ident, [self.n1.ident]), (body["identifier"], body["starting_jobs"]))
