"""Events and the event listener protocol."""

import signal
import time

from harness import Case, body_of, cases, named, wait_until


def listener(events, mode="ok", name="ears", out="events", arg="", **options):
    lines = [
        "[eventlistener:%s]" % name,
        "command=@PY@ @HELPERS@/listener.py @DIR@/%s %s %s" % (out, mode, arg),
        "events=" + events,
        "startsecs=0",
    ]
    return "\n".join(lines + ["%s=%s" % kv for kv in options.items()]) + "\n"


def prog(name="p", **options):
    options.setdefault("command", "/bin/sleep 1000")
    options.setdefault("startsecs", 0)
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in options.items()))


def of(events, name):
    """State events of one process: [(event name, body)]."""
    return [(e["h"]["eventname"], body_of(e)) for e in events if body_of(e).get("processname") == name]


class Headers(Case):
    def test_header_line(self):
        d = self.daemon(listener("PROCESS_STATE_RUNNING") + prog(), supervisord="identifier=idt")
        es = d.wait_events(lambda es: of(es, "p"))
        for e in es:
            self.assertRegex(
                e["raw"],
                r"^ver:3\.0 server:idt serial:\d+ pool:ears poolserial:\d+ "
                r"eventname:PROCESS_STATE_RUNNING len:\d+\n$",
            )
            self.assertEqual(int(e["h"]["len"]), len(e["p"].encode()))

    def test_serials_grow_by_one(self):
        d = self.daemon(listener("PROCESS_STATE") + prog())
        d.wait_state("p", "RUNNING")
        d.rpc.stopProcess("p")
        es = d.wait_events(lambda es: len(of(es, "p")) >= 4)
        pool = [int(e["h"]["poolserial"]) for e in es]
        self.assertEqual(pool, list(range(pool[0], pool[0] + len(pool))))
        serial = [int(e["h"]["serial"]) for e in es]
        self.assertEqual(serial, sorted(set(serial)))

    def test_two_pools_share_the_serial_but_not_the_pool_serial(self):
        d = self.daemon(
            listener("REMOTE_COMMUNICATION", name="a", out="ea") + listener("EVENT", name="b", out="eb") + prog()
        )
        d.wait_state("p", "RUNNING")
        d.rpc.sendRemoteCommEvent("t", "x")
        a = d.wait_events(lambda es: es, "ea")[0]
        b = d.wait_events(lambda es: named(es, "REMOTE_COMMUNICATION"), "eb")
        b = named(b, "REMOTE_COMMUNICATION")[0]
        self.assertEqual(a["h"]["serial"], b["h"]["serial"])
        self.assertEqual((a["h"]["poolserial"], a["h"]["pool"], b["h"]["pool"]), ("0", "a", "b"))
        self.assertNotEqual(b["h"]["poolserial"], "0")

    def test_first_events_of_a_daemon(self):
        d = self.daemon(listener("EVENT", buffer_size=100) + prog())
        es = d.wait_events(lambda es: named(es, "SUPERVISOR_STATE_CHANGE_RUNNING"))
        names = [e["h"]["eventname"] for e in es]
        self.assertEqual(names[:3], ["PROCESS_GROUP_ADDED", "PROCESS_GROUP_ADDED", "SUPERVISOR_STATE_CHANGE_RUNNING"])
        self.assertEqual([e["p"] for e in es[:3]], ["groupname:ears\n", "groupname:p\n", ""])


class StateEvents(Case):
    def test_start_and_stop(self):
        d = self.daemon(listener("PROCESS_STATE") + prog(autostart="false"))
        d.wait_state("ears", "RUNNING")
        d.rpc.startProcess("p")
        pid = d.wait_state("p", "RUNNING")["pid"]
        d.rpc.stopProcess("p")
        es = of(d.wait_events(lambda es: len(of(es, "p")) >= 4), "p")
        base = {"processname": "p", "groupname": "p"}
        self.assertEqual(
            es,
            [
                ("PROCESS_STATE_STARTING", dict(base, from_state="STOPPED", tries="0")),
                ("PROCESS_STATE_RUNNING", dict(base, from_state="STARTING", pid=str(pid))),
                ("PROCESS_STATE_STOPPING", dict(base, from_state="RUNNING", pid=str(pid))),
                ("PROCESS_STATE_STOPPED", dict(base, from_state="STOPPING", pid=str(pid))),
            ],
        )

    def test_order_of_the_body_keys(self):
        d = self.daemon(listener("PROCESS_STATE") + prog())
        es = d.wait_events(lambda es: len(of(es, "p")) >= 2)
        text = [e["p"] for e in es if body_of(e)["processname"] == "p"]
        self.assertEqual(text[0], "processname:p groupname:p from_state:STOPPED tries:0")
        self.assertRegex(text[1], r"^processname:p groupname:p from_state:STARTING pid:\d+$")

    @cases(expected=(0, "1"), unexpected=(3, "0"))
    def test_exit(self, code, expected):
        d = self.daemon(
            listener("PROCESS_STATE_EXITED") + prog(command="@DIR@/x", autorestart="false"),
            scripts={"x": "sleep 0.3; exit %d\n" % code},
        )
        es = of(d.wait_events(lambda es: es), "p")
        self.assertEqual(es[0][0], "PROCESS_STATE_EXITED")
        b = es[0][1]
        self.assertEqual((b["from_state"], b["expected"]), ("RUNNING", expected))
        self.assertGreater(int(b["pid"]), 0)

    def test_backoff_and_fatal(self):
        d = self.daemon(listener("PROCESS_STATE") + prog(command="/bin/false", startsecs=1, startretries=1))
        es = of(d.wait_events(lambda es: named(es, "PROCESS_STATE_FATAL")), "p")
        self.assertEqual(
            [(n.replace("PROCESS_STATE_", ""), b["from_state"], b.get("tries")) for n, b in es],
            [
                ("STARTING", "STOPPED", "0"),
                ("BACKOFF", "STARTING", "1"),
                ("STARTING", "BACKOFF", "1"),
                ("BACKOFF", "STARTING", "2"),
                ("FATAL", "BACKOFF", None),
            ],
        )

    def test_group_name_in_the_body(self):
        d = self.daemon(listener("PROCESS_STATE_RUNNING") + "[group:team]\nprograms=p\n" + prog())
        es = of(d.wait_events(lambda es: of(es, "p")), "p")
        self.assertEqual(es[0][1]["groupname"], "team")

    def test_only_the_subscribed_events(self):
        d = self.daemon(listener("PROCESS_STATE_STOPPED,PROCESS_STATE_STARTING") + prog())
        d.wait_state("p", "RUNNING")
        d.rpc.stopProcess("p")
        es = of(d.wait_events(lambda es: named(es, "PROCESS_STATE_STOPPED")), "p")
        self.assertEqual([n for n, _ in es], ["PROCESS_STATE_STARTING", "PROCESS_STATE_STOPPED"])


class OtherEvents(Case):
    def test_remote_communication(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION"))
        d.wait_state("ears", "RUNNING")
        d.rpc.sendRemoteCommEvent("kind", "line 1\nline 2")
        e = d.wait_events(lambda es: es)[0]
        self.assertEqual(e["p"], "type:kind\nline 1\nline 2")

    def test_supervisor_state_change_stopping(self):
        d = self.daemon(listener("SUPERVISOR_STATE_CHANGE"))
        d.wait_events(lambda es: named(es, "SUPERVISOR_STATE_CHANGE_RUNNING"))
        d.wait_state("ears", "RUNNING")
        d.signal(signal.SIGTERM)
        d.wait_exit()
        # whether the listener still gets to see it is a race in the peer
        self.assertLessEqual(
            {e["h"]["eventname"] for e in d.events()},
            {"SUPERVISOR_STATE_CHANGE_RUNNING", "SUPERVISOR_STATE_CHANGE_STOPPING"},
        )

    def test_group_added_and_removed(self):
        d = self.daemon(listener("PROCESS_GROUP") + prog("q", autostart="false"))
        d.wait_events(lambda es: len(es) >= 2)
        d.rpc.removeProcessGroup("q")
        d.rpc.addProcessGroup("q")
        es = d.wait_events(lambda es: len(es) >= 4)
        self.assertEqual(
            [(e["h"]["eventname"], e["p"]) for e in es[2:]],
            [("PROCESS_GROUP_REMOVED", "groupname:q\n"), ("PROCESS_GROUP_ADDED", "groupname:q\n")],
        )

    def test_tick_5(self):
        d = self.daemon(listener("TICK_5"))
        es = d.wait_events(lambda es: len(es) >= 2, timeout=20)
        when = [int(body_of(e)["when"]) for e in es[:2]]
        self.assertEqual(when[1] - when[0], 5)
        self.assertEqual(when[0] % 5, 0)
        self.assertLessEqual(abs(es[0]["t"] - when[0]), 3)

    @cases(stdout=("stdout", ""), stderr=("stderr", ">&2"))
    def test_process_log(self, channel, redirect):
        d = self.daemon(
            listener("PROCESS_LOG")
            + prog(
                command="@DIR@/x", autorestart="false", stdout_logfile="NONE", **{channel + "_events_enabled": "true"}
            ),
            scripts={"x": 'sleep 0.3; echo "some output" %s; echo other %s\n' % (redirect, "" if redirect else ">&2")},
        )
        e = d.wait_events(lambda es: es)[0]
        self.assertEqual(e["h"]["eventname"], "PROCESS_LOG_" + channel.upper())
        head, data = e["p"].split("\n", 1)
        self.assertRegex(head, r"^processname:p groupname:p pid:\d+ channel:%s$" % channel)
        self.assertEqual(data, "some output\n")
        time.sleep(0.3)
        self.assertEqual(len(d.events()), 1)

    @cases(stdout=("stdout", ""), stderr=("stderr", ">&2"))
    def test_process_communication(self, channel, redirect):
        d = self.daemon(
            listener("PROCESS_COMMUNICATION")
            + prog(command="@DIR@/x", autorestart="false", **{channel + "_capture_maxbytes": "1MB"}),
            scripts={
                "x": 'sleep 0.3; printf "a<!--XSUPERVISOR:BEGIN-->the message'
                '<!--XSUPERVISOR:END-->b" %s; sleep 1\n' % redirect
            },
        )
        e = d.wait_events(lambda es: es)[0]
        self.assertEqual(e["h"]["eventname"], "PROCESS_COMMUNICATION_" + channel.upper())
        head, data = e["p"].split("\n", 1)
        self.assertRegex(head, r"^processname:p groupname:p pid:\d+$")
        self.assertEqual(data, "the message")


class Protocol(Case):
    def remote(self, d, n):
        for i in range(n):
            d.rpc.sendRemoteCommEvent("t", "data-%d." % i)

    @staticmethod
    def numbers(events):
        return [int(e["p"].split("data-")[1].split(".")[0]) for e in events]

    def test_failed_event_is_sent_again(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION", "fail", arg="2"))
        d.wait_state("ears", "RUNNING")
        self.remote(d, 1)
        es = d.wait_events(lambda es: len(es) >= 3)
        time.sleep(0.5)
        es = d.events()
        self.assertEqual(len(es), 3)
        self.assertEqual({e["h"]["serial"] for e in es}, {es[0]["h"]["serial"]})
        self.assertEqual({e["h"]["poolserial"] for e in es}, {"0"})
        self.assertIn("ears: event was rejected", d.read("supervisord.log"))

    def test_a_result_that_is_not_ok_counts_as_fail(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION", "odd", arg="1"))
        d.wait_state("ears", "RUNNING")
        self.remote(d, 1)
        d.wait_events(lambda es: len(es) >= 2)

    def test_failed_event_comes_before_later_ones(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION", "noready", arg="@DIR@/go"))
        d.wait_state("ears", "RUNNING")
        self.remote(d, 4)
        d.write("go", "")
        es = d.wait_events(lambda es: len(es) >= 4)
        self.assertEqual(self.numbers(es), [0, 1, 2, 3])

    def test_buffer_overflow_discards_the_oldest(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION", "noready", arg="@DIR@/go", buffer_size=3))
        d.wait_state("ears", "RUNNING")
        self.remote(d, 8)
        d.write("go", "")
        es = d.wait_events(lambda es: len(es) >= 3)
        self.assertEqual(self.numbers(es), [5, 6, 7])
        self.assertRegex(d.read("supervisord.log"), r"ERRO pool ears event buffer overflowed, discarding event \d+")

    def test_default_buffer_holds_ten(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION", "noready", arg="@DIR@/go"))
        d.wait_state("ears", "RUNNING")
        self.remote(d, 15)
        d.write("go", "")
        d.wait_events(lambda es: len(es) >= 10)
        time.sleep(0.3)
        self.assertEqual(self.numbers(d.events()), list(range(5, 15)))

    @cases(not_a_result=("garbage",), bad_length=("badlen",), chatter_when_ready=("spurious",), no_ready=("hello",))
    def test_protocol_violation_is_unknown_state(self, mode):
        d = self.daemon(listener("REMOTE_COMMUNICATION", mode))
        d.wait_state("ears", "RUNNING")
        self.remote(d, 1)
        d.wait_log(
            "ears: has entered the UNKNOWN state and will no longer receive events, "
            "this usually indicates the process violated the eventlistener protocol"
        )
        before = len(d.events())
        self.remote(d, 2)
        time.sleep(0.5)
        self.assertEqual(len(d.events()), before)
        self.assertEqual(d.state("ears"), "RUNNING")  # the process itself is not touched

    def test_answers_in_pieces(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION", "split"))
        d.wait_state("ears", "RUNNING")
        self.remote(d, 3)
        self.assertEqual(self.numbers(d.wait_events(lambda es: len(es) >= 3, timeout=15)), [0, 1, 2])

    def test_busy_listener_gets_the_next_event_later(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION", "hold", arg="@DIR@/go"))
        d.wait_state("ears", "RUNNING")
        self.remote(d, 2)
        d.wait_events(lambda es: len(es) == 1)
        time.sleep(0.4)
        self.assertEqual(len(d.events()), 1)
        d.write("go", "")
        d.wait_events(lambda es: len(es) == 2)

    def test_pool_shares_the_events(self):
        d = self.daemon(
            listener("REMOTE_COMMUNICATION", "slow", arg="0.5", numprocs=3, process_name="ear%(process_num)d")
        )
        d.wait_all()
        time.sleep(0.4)
        self.remote(d, 6)
        es = d.wait_events(lambda es: len(es) >= 6)
        self.assertEqual(sorted(self.numbers(es)), list(range(6)))
        self.assertEqual(len({e["pid"] for e in es}), 3)

    def test_event_of_a_listener_that_died_is_sent_again(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION", "die", arg="@DIR@/died"))
        d.wait_state("ears", "RUNNING")
        self.remote(d, 1)
        es = d.wait_events(lambda es: len(es) >= 2)
        self.assertEqual(es[0]["h"]["serial"], es[1]["h"]["serial"])
        self.assertNotEqual(es[0]["pid"], es[1]["pid"])

    def test_listener_info_looks_like_a_process(self):
        d = self.daemon(listener("REMOTE_COMMUNICATION"))
        i = d.wait_state("ears", "RUNNING")
        self.assertEqual((i["group"], i["name"]), ("ears", "ears"))
        wait_until(lambda: d.rpc.readProcessStdoutLog("ears", 0, 0) == "READY\n", what="READY")
