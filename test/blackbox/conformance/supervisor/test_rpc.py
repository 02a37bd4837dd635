"""XML-RPC over HTTP: system.* and supervisor.* methods, structures, faults."""

import os
import stat
import time
import xmlrpc.client

from harness import Case, SharedCase, cases

CONFIG = """
[program:cat]
command=/bin/cat
startsecs=0
[program:gone]
command=/no/such/thing
autostart=false
[program:manual]
command=/bin/sleep 1000
stopwaitsecs=2
autostart=false
startsecs=0
stdout_logfile=NONE
stderr_logfile=NONE
[program:quits]
command=/bin/false
autostart=false
startretries=0
[program:pair]
command=/bin/sleep 1000
stopwaitsecs=2
process_name=%(program_name)s_%(process_num)02d
numprocs=2
startsecs=0
[program:plain]
command=@DIR@/plain.txt
autostart=false
"""

SIGNATURES = dict(
    addProcessGroup="boolean string",
    clearAllProcessLogs="array",
    clearLog="boolean",
    clearProcessLog="boolean string",
    clearProcessLogs="boolean string",
    getAPIVersion="string",
    getAllConfigInfo="array",
    getAllProcessInfo="array",
    getIdentification="string",
    getPID="int",
    getProcessInfo="struct string",
    getState="struct",
    getSupervisorVersion="string",
    getVersion="string",
    readLog="string int int",
    readMainLog="string int int",
    readProcessLog="string string int int",
    readProcessStderrLog="string string int int",
    readProcessStdoutLog="string string int int",
    reloadConfig="array",
    removeProcessGroup="boolean string",
    restart="boolean",
    sendProcessStdin="boolean string string",
    sendRemoteCommEvent="boolean string string",
    shutdown="boolean",
    signalAllProcesses="array string",
    signalProcess="boolean string string",
    signalProcessGroup="array string string",
    startAllProcesses="array boolean",
    startProcess="boolean string boolean",
    startProcessGroup="array string boolean",
    stopAllProcesses="array boolean",
    stopProcess="boolean string boolean",
    stopProcessGroup="array string boolean",
    tailProcessLog="array string int int",
    tailProcessStderrLog="array string int int",
    tailProcessStdoutLog="array string int int",
)


def call(method, *params):
    """A request body from ready-made <value> contents."""
    return '<?xml version="1.0"?><methodCall><methodName>%s</methodName><params>%s</params></methodCall>' % (
        method,
        "".join("<param><value>%s</value></param>" % p for p in params),
    )


class SystemMethods(SharedCase):
    CONFIG = CONFIG

    def test_list_methods_is_sorted_and_complete(self):
        names = self.d.system.listMethods()
        self.assertEqual(names, sorted(names))
        wanted = ["supervisor." + n for n in SIGNATURES]
        wanted += ["system.listMethods", "system.methodHelp", "system.methodSignature", "system.multicall"]
        self.assertEqual([n for n in wanted if n not in names], [])

    def test_no_private_method_is_listed(self):
        self.assertFalse([n for n in self.d.system.listMethods() if n.split(".")[1].startswith("_")])

    def test_signatures_of_all_methods(self):
        bad = {}
        for name, sig in SIGNATURES.items():
            got = self.d.system.methodSignature("supervisor." + name)
            if got != sig.split():
                bad[name] = got
        self.assertEqual(bad, {})

    def test_signatures_of_system_methods(self):
        sig = self.d.system.methodSignature
        self.assertEqual(sig("system.listMethods"), ["array"])
        self.assertEqual(sig("system.methodHelp"), ["string", "string"])
        self.assertEqual(sig("system.multicall"), ["array", "array"])

    def test_signature_of_unknown_method(self):
        self.assertFault(4, "SIGNATURE_UNSUPPORTED", self.d.system.methodSignature, "supervisor.nothing")

    def test_help_is_text_with_tags(self):
        # the wording is the implementation's own; the tags are the documented form
        text = self.d.system.methodHelp("supervisor.startProcess")
        self.assertIn("@param string name", text)
        self.assertIn("@return boolean", text)

    def test_help_of_unknown_method(self):
        self.assertFault(4, "SIGNATURE_UNSUPPORTED", self.d.system.methodHelp, "zzz")

    def test_help_without_argument(self):
        self.assertFault(2, "INCORRECT_PARAMETERS", self.d.system.methodHelp)

    def test_multicall_mixes_values_and_faults(self):
        out = self.d.system.multicall(
            [
                {"methodName": "supervisor.getState", "params": []},
                {"methodName": "supervisor.getProcessInfo", "params": ["zz"]},
                {"methodName": "supervisor.nope", "params": []},
                {"methodName": "supervisor.getIdentification"},
            ]
        )
        self.assertEqual(
            out,
            [
                {"statecode": 1, "statename": "RUNNING"},
                {"faultCode": 10, "faultString": "BAD_NAME: zz"},
                {"faultCode": 1, "faultString": "UNKNOWN_METHOD"},
                "supervisor",
            ],
        )

    def test_multicall_without_method_name(self):
        self.assertEqual(
            self.d.system.multicall([{"params": []}]),
            [{"faultCode": 2, "faultString": "INCORRECT_PARAMETERS: No methodName"}],
        )

    def test_multicall_recursive_is_refused(self):
        self.assertEqual(
            self.d.system.multicall([{"methodName": "system.multicall", "params": [[]]}]),
            [{"faultCode": 2, "faultString": "INCORRECT_PARAMETERS: Recursive system.multicall forbidden"}],
        )

    def test_multicall_wrong_number_of_parameters(self):
        self.assertEqual(
            self.d.system.multicall([{"methodName": "supervisor.getState", "params": [1]}]),
            [{"faultCode": 2, "faultString": "INCORRECT_PARAMETERS"}],
        )

    def test_multicall_waits_for_deferred_calls_in_order(self):
        out = self.d.system.multicall(
            [
                {"methodName": "supervisor.startProcess", "params": ["manual"]},
                {"methodName": "supervisor.startProcess", "params": ["manual"]},
                {"methodName": "supervisor.stopProcess", "params": ["manual"]},
                {"methodName": "supervisor.stopProcess", "params": ["manual"]},
            ]
        )
        self.assertEqual(
            out,
            [
                True,
                {"faultCode": 60, "faultString": "ALREADY_STARTED: manual"},
                True,
                {"faultCode": 70, "faultString": "NOT_RUNNING: manual"},
            ],
        )

    def test_multicall_empty(self):
        self.assertEqual(self.d.system.multicall([]), [])


class SupervisorMethods(SharedCase):
    CONFIG = CONFIG
    OPTIONS = dict(files={"plain.txt": "not executable"})

    def test_api_version(self):
        self.assertEqual(self.rpc.getAPIVersion(), "3.0")
        self.assertEqual(self.rpc.getVersion(), "3.0")

    def test_supervisor_version_is_a_string(self):
        self.assertRegex(self.rpc.getSupervisorVersion(), r"^\d+\.\d+")

    def test_state(self):
        self.assertEqual(self.rpc.getState(), {"statecode": 1, "statename": "RUNNING"})

    def test_pid(self):
        self.assertEqual(self.rpc.getPID(), self.d.pid)

    def test_process_info_keys_and_types(self):
        info = self.d.wait_state("cat", "RUNNING")
        types = {k: type(v) for k, v in info.items()}
        self.assertEqual(
            types,
            dict(
                name=str,
                group=str,
                start=int,
                stop=int,
                now=int,
                state=int,
                statename=str,
                spawnerr=str,
                exitstatus=int,
                logfile=str,
                stdout_logfile=str,
                stderr_logfile=str,
                pid=int,
                description=str,
            ),
        )
        self.assertEqual((info["name"], info["group"], info["state"], info["statename"]), ("cat", "cat", 20, "RUNNING"))
        self.assertEqual(info["logfile"], info["stdout_logfile"])
        self.assertEqual((info["spawnerr"], info["exitstatus"]), ("", 0))
        self.assertLessEqual(abs(info["now"] - time.time()), 3)
        self.assertLessEqual(info["start"], info["now"])
        self.assertRegex(info["description"], r"^pid %d, uptime 0:00:\d\d$" % info["pid"])

    def test_process_info_never_started(self):
        info = self.rpc.getProcessInfo("gone")
        self.assertEqual(
            (info["state"], info["statename"], info["pid"], info["start"], info["stop"], info["description"]),
            (0, "STOPPED", 0, 0, 0, "Not started"),
        )

    def test_process_info_without_log_files(self):
        info = self.rpc.getProcessInfo("manual")
        self.assertEqual((info["logfile"], info["stdout_logfile"], info["stderr_logfile"]), ("", "", ""))

    def test_process_info_of_unknown_name(self):
        self.assertFault(10, "BAD_NAME: nothing", self.rpc.getProcessInfo, "nothing")

    def test_process_info_of_group_star(self):
        self.assertFault(10, "BAD_NAME: pair:*", self.rpc.getProcessInfo, "pair:*")

    def test_process_info_needs_group_when_names_differ(self):
        self.assertFault(10, "BAD_NAME: pair_00", self.rpc.getProcessInfo, "pair_00")
        self.assertEqual(self.rpc.getProcessInfo("pair:pair_00")["name"], "pair_00")

    def test_process_info_long_form_of_short_name(self):
        self.assertEqual(self.rpc.getProcessInfo("cat:cat")["name"], "cat")

    def test_all_process_info_is_sorted_by_group_and_name(self):
        names = [(i["group"], i["name"]) for i in self.rpc.getAllProcessInfo()]
        self.assertEqual(names, sorted(names))
        self.assertEqual(len(names), 7)

    def test_all_config_info_values(self):
        row = [c for c in self.rpc.getAllConfigInfo() if c["name"] == "manual"][0]
        row.pop("autorestart", None)  # only newer versions tell it
        self.assertEqual(
            row,
            {
                "autostart": False,
                "directory": "none",
                "uid": "none",
                "command": "/bin/sleep 1000",
                "exitcodes": [0],
                "group": "manual",
                "group_prio": 999,
                "inuse": True,
                "killasgroup": False,
                "name": "manual",
                "process_prio": 999,
                "redirect_stderr": False,
                "startretries": 3,
                "startsecs": 0,
                "stdout_capture_maxbytes": 0,
                "stdout_events_enabled": False,
                "stdout_logfile": "none",
                "stdout_logfile_backups": 10,
                "stdout_logfile_maxbytes": 52428800,
                "stdout_syslog": False,
                "stopsignal": 15,
                "stopwaitsecs": 2,
                "stderr_capture_maxbytes": 0,
                "stderr_events_enabled": False,
                "stderr_logfile": "none",
                "stderr_logfile_backups": 10,
                "stderr_logfile_maxbytes": 52428800,
                "stderr_syslog": False,
                "serverurl": "none",
            },
        )

    def test_unknown_method(self):
        self.assertFault(1, "UNKNOWN_METHOD", self.d.proxy().supervisor.doesNotExist)

    def test_unknown_namespace(self):
        self.assertFault(1, "UNKNOWN_METHOD", self.d.proxy().nowhere.getState)

    def test_method_without_namespace(self):
        self.assertFault(1, "UNKNOWN_METHOD", self.d.proxy().getState)

    def test_private_method_is_unknown(self):
        self.assertFault(1, "UNKNOWN_METHOD", self.d.proxy().supervisor._update, "x")

    def test_deep_attribute_is_unknown(self):
        self.assertFault(1, "UNKNOWN_METHOD", self.d.proxy().supervisor.options.execve)

    def test_too_many_parameters(self):
        self.assertFault(2, "INCORRECT_PARAMETERS", self.rpc.getState, 1)

    def test_too_few_parameters(self):
        self.assertFault(2, "INCORRECT_PARAMETERS", self.rpc.startProcess)

    def test_start_missing_command(self):
        self.assertFault(20, "NO_FILE: can't find command '/no/such/thing'", self.rpc.startProcess, "gone")

    def test_start_not_executable(self):
        self.assertFault(
            21,
            "NOT_EXECUTABLE: command at '%s' is not executable" % self.d.path("plain.txt"),
            self.rpc.startProcess,
            "plain",
        )

    def test_start_of_a_program_that_exits_at_once(self):
        # 50 when the death is seen at once, 40 when it is seen while waiting
        with self.assertRaises(xmlrpc.client.Fault) as cm:
            self.rpc.startProcess("quits")
        self.assertIn(
            (cm.exception.faultCode, cm.exception.faultString),
            [(50, "SPAWN_ERROR: quits"), (40, "ABNORMAL_TERMINATION: quits")],
        )

    def test_start_already_started(self):
        self.d.wait_state("cat", "RUNNING")
        self.assertFault(60, "ALREADY_STARTED: cat", self.rpc.startProcess, "cat")

    def test_start_bad_names(self):
        for name in ("nothing", "pair", "pair:", "pair:nothing", "nothing:*", "", ":", "*"):
            if name == "pair:":
                continue  # means the whole group, see the start_group tests
            with self.subTest(name=name):
                self.assertFault(10, "BAD_NAME: " + name, self.rpc.startProcess, name)

    def test_stop_and_start_by_group_star(self):
        done = [{"name": "pair_0%d" % i, "group": "pair", "status": 80, "description": "OK"} for i in (0, 1)]
        self.d.wait_state("pair:pair_01", "RUNNING")
        self.assertEqual(self.rpc.stopProcess("pair:*"), done)
        self.assertEqual(self.rpc.stopProcess("pair:*"), [])
        self.assertEqual(self.rpc.startProcess("pair:*"), done)
        self.assertEqual(self.rpc.startProcess("pair:*"), [])

    def test_stop_group_unknown(self):
        self.assertFault(10, "BAD_NAME: nothing", self.rpc.stopProcessGroup, "nothing")

    def test_stop_not_running(self):
        self.assertFault(70, "NOT_RUNNING: gone", self.rpc.stopProcess, "gone")

    @cases(name=("CONT",), sig_prefix=("SIGCONT",), lower=("cont",), number=("18",), integer=(18,), padded=(" cont ",))
    def test_signal_forms(self, sig):
        self.d.wait_state("cat", "RUNNING")
        self.assertIs(self.rpc.signalProcess("cat", sig), True)

    @cases(word=("FOO", "FOO"), big=("999", "999"), empty=("", ""), negative=(-3, "-3"))
    def test_signal_bad(self, sig, shown):
        self.assertFault(11, "BAD_SIGNAL: " + shown, self.rpc.signalProcess, "cat", sig)

    def test_signal_not_running(self):
        self.assertFault(70, "NOT_RUNNING: gone", self.rpc.signalProcess, "gone", "HUP")

    def test_signal_unknown_process(self):
        self.assertFault(10, "BAD_NAME: x:y", self.rpc.signalProcess, "x:y", "HUP")

    def test_signal_group(self):
        self.rpc.startProcess("pair:*")
        self.assertEqual(
            self.rpc.signalProcessGroup("pair", "CONT"),
            [{"name": n, "group": "pair", "status": 80, "description": "OK"} for n in ("pair_00", "pair_01")],
        )

    def test_add_group_already_added(self):
        self.assertFault(90, "ALREADY_ADDED: cat", self.rpc.addProcessGroup, "cat")

    def test_add_group_unknown(self):
        self.assertFault(10, "BAD_NAME: nothing", self.rpc.addProcessGroup, "nothing")

    def test_remove_group_still_running(self):
        self.d.wait_state("cat", "RUNNING")
        self.assertFault(91, "STILL_RUNNING: cat", self.rpc.removeProcessGroup, "cat")

    def test_remove_group_unknown(self):
        self.assertFault(10, "BAD_NAME: nothing", self.rpc.removeProcessGroup, "nothing")

    def test_reload_config_without_change(self):
        self.assertEqual(self.rpc.reloadConfig(), [[[], [], []]])

    def test_send_stdin_not_a_string(self):
        self.assertFault(2, "INCORRECT_PARAMETERS: 5", self.rpc.sendProcessStdin, "cat", 5)

    def test_send_stdin_not_running(self):
        self.assertFault(70, "NOT_RUNNING: gone", self.rpc.sendProcessStdin, "gone", "x")

    def test_send_remote_comm_event(self):
        self.assertIs(self.rpc.sendRemoteCommEvent("kind", "data"), True)


class StartStop(Case):
    def test_start_wait_returns_after_startsecs(self):
        d = self.daemon("[program:p]\ncommand=/bin/sleep 99\nautostart=false\nstartsecs=2\n")
        t = time.time()
        self.assertIs(d.rpc.startProcess("p"), True)
        self.assertBetween(1.9, time.time() - t, 6)
        self.assertEqual(d.state("p"), "RUNNING")

    def test_start_nowait_returns_at_once(self):
        d = self.daemon("[program:p]\ncommand=/bin/sleep 99\nautostart=false\nstartsecs=3\n")
        t = time.time()
        self.assertIs(d.rpc.startProcess("p", False), True)
        self.assertLess(time.time() - t, 2)
        self.assertEqual(d.state("p"), "STARTING")
        self.assertFault(60, "ALREADY_STARTED: p", d.rpc.startProcess, "p")

    def test_stop_nowait_leaves_it_stopping(self):
        d = self.daemon("[program:p]\ncommand=@PY@ @HELPERS@/stubborn.py @DIR@/up\nstartsecs=0\nstopwaitsecs=3\n")
        d.wait_file("up", "up")
        self.assertIs(d.rpc.stopProcess("p", False), True)
        self.assertEqual(d.info("p")["statename"], "STOPPING")
        self.assertFault(70, "NOT_RUNNING: p", d.rpc.stopProcess, "p")
        d.wait_state("p", "STOPPED")

    def test_start_all_and_stop_all_results(self):
        d = self.daemon(
            "[program:b]\ncommand=/bin/sleep 99\nautostart=false\nstartsecs=0\n"
            "priority=2\n[program:a]\ncommand=/no/such\nautostart=false\n"
            "priority=1\n"
        )
        self.assertEqual(
            sorted(d.rpc.startAllProcesses(), key=lambda r: r["name"]),
            [
                {"name": "a", "group": "a", "status": 20, "description": "NO_FILE: can't find command '/no/such'"},
                {"name": "b", "group": "b", "status": 80, "description": "OK"},
            ],
        )
        self.assertEqual(d.rpc.stopAllProcesses(), [{"name": "b", "group": "b", "status": 80, "description": "OK"}])
        self.assertEqual(d.rpc.stopAllProcesses(), [])

    def test_abnormal_termination_while_waiting(self):
        d = self.daemon(
            "[program:p]\ncommand=@DIR@/p\nautostart=false\nstartsecs=3\nstartretries=0\n",
            scripts={"p": "sleep 1; exit 3\n"},
        )
        with self.assertRaises(xmlrpc.client.Fault) as cm:
            d.rpc.startProcess("p")
        # the peer reports whichever of the two it sees first
        self.assertIn(
            (cm.exception.faultCode, cm.exception.faultString),
            [(50, "SPAWN_ERROR: p"), (40, "ABNORMAL_TERMINATION: p")],
        )

    def test_shutdown_state_fault(self):
        d = self.daemon("[program:p]\ncommand=@PY@ @HELPERS@/stubborn.py @DIR@/up\nstartsecs=0\nstopwaitsecs=4\n")
        d.wait_file("up", "up")
        self.assertIs(d.rpc.shutdown(), True)
        self.assertFault(6, "SHUTDOWN_STATE", d.rpc.getState)
        self.assertFault(6, "SHUTDOWN_STATE", d.rpc.shutdown)
        self.assertFault(6, "SHUTDOWN_STATE", d.rpc.startProcess, "p")
        self.assertFault(6, "SHUTDOWN_STATE", d.rpc.getAllProcessInfo)
        self.assertEqual(d.wait_exit(), 0)


class Encoding(SharedCase):
    CONFIG = CONFIG

    def test_untyped_value_is_a_string(self):
        self.assertEqual(self.d.call_xml(call("supervisor.getProcessInfo", "cat"))["name"], "cat")

    def test_base64_is_a_string(self):
        self.assertEqual(self.d.call_xml(call("supervisor.getProcessInfo", "<base64>Y2F0</base64>"))["name"], "cat")

    def test_i4_and_int(self):
        self.assertEqual(len(self.d.call_xml(call("supervisor.readLog", "<int>0</int>", "<i4>3</i4>"))), 3)

    def test_boolean_zero_means_nowait(self):
        out = self.d.call_xml(call("supervisor.startProcess", "<string>manual</string>", "<boolean>0</boolean>"))
        self.assertIs(out, True)

    def test_entities_are_decoded_and_encoded(self):
        self.assertFault(
            10,
            "BAD_NAME: a&b <c> \u00e9\u20ac",
            self.d.call_xml,
            call("supervisor.getProcessInfo", "<string>a&amp;b &lt;c&gt; &#233;&#8364;</string>"),
        )

    def test_raw_utf8(self):
        self.assertFault(
            10,
            "BAD_NAME: \u4e2d\u6587",
            self.d.call_xml,
            call("supervisor.getProcessInfo", "<string>\u4e2d\u6587</string>"),
        )

    def test_params_element_may_be_missing(self):
        self.assertEqual(
            self.d.call_xml("<methodCall><methodName>supervisor.getPID</methodName></methodCall>"), self.d.pid
        )

    def test_answer_headers(self):
        status, headers, body = self.d.post(call("supervisor.getState"))
        self.assertEqual(status, 200)
        self.assertEqual(headers["Content-Type"], "text/xml")
        self.assertEqual(int(headers["Content-Length"]), len(body))

    @cases(plain=("text/plain",), json=("application/json",), none=(None,))
    def test_content_type_of_the_request_does_not_matter(self, ctype):
        self.assertEqual(self.d.call_xml(call("supervisor.getPID"), headers={"Content-Type": ctype}), self.d.pid)

    @cases(
        text=("this is not xml",),
        unclosed=("<methodCall><methodName>a.b</methodName>",),
        no_method=("<methodCall></methodCall>",),
        empty_name=("<methodCall><methodName></methodName></methodCall>",),
        bad_int=(call("supervisor.readLog", "<int>zz</int>", "<int>0</int>"),),
    )
    def test_malformed_body_is_400(self, body):
        self.assertEqual(self.d.post(body)[0], 400)

    def test_daemon_survives_malformed_bodies(self):
        for body in ("<", "<a", "\0", "<a/>", "<methodCall><params/></methodCall>"):
            self.d.post(body)
        self.assertEqual(self.rpc.getState()["statecode"], 1)

    def test_get_on_rpc2_is_400(self):
        self.assertEqual(self.d.post(None, method="GET")[0], 400)

    def test_post_without_length_is_411(self):
        s = self.d.socket()
        try:
            s.sendall(b"POST /RPC2 HTTP/1.1\r\nHost: x\r\n\r\n")
            self.assertRegex(s.recv(100), rb"^HTTP/1\.\d 411 ")
        finally:
            s.close()

    def test_connection_is_kept_alive(self):
        c = self.d.connection()
        try:
            for _ in range(3):
                c.request("POST", "/RPC2", call("supervisor.getPID"), {"Content-Type": "text/xml"})
                sock = c.sock
                r = c.getresponse()
                self.assertIn(str(self.d.pid).encode(), r.read())
                self.assertIs(c.sock, sock)
        finally:
            c.close()

    def test_connection_close_is_honoured(self):
        s = self.d.socket()
        body = call("supervisor.getPID").encode()
        try:
            s.sendall(
                b"POST /RPC2 HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: %d\r\n\r\n" % len(body) + body
            )
            data = b""
            while True:
                piece = s.recv(4096)
                if not piece:
                    break
                data += piece
            self.assertIn(b"<int>%d</int>" % self.d.pid, data)
        finally:
            s.close()

    def test_body_sent_in_small_pieces(self):
        s = self.d.socket()
        body = call("supervisor.getPID").encode()
        try:
            s.sendall(b"POST /RPC2 HTTP/1.0\r\nContent-Length: %d\r\n\r\n" % len(body))
            for i in range(0, len(body), 10):
                s.sendall(body[i : i + 10])
                time.sleep(0.005)
            data = b""
            while b"</methodResponse>" not in data:
                piece = s.recv(4096)
                self.assertTrue(piece)
                data += piece
        finally:
            s.close()

    def test_huge_string_parameter(self):
        name = "x" * 2000000
        self.assertFault(10, "BAD_NAME: " + name, self.rpc.getProcessInfo, name)


class Servers(Case):
    def test_unix_socket_default_mode_is_0700(self):
        d = self.daemon()
        st = os.stat(d.sock)
        self.assertTrue(stat.S_ISSOCK(st.st_mode))
        self.assertEqual(stat.S_IMODE(st.st_mode), 0o700)

    def test_unix_socket_chmod(self):
        d = self.daemon(unix="chmod=0766")
        self.assertEqual(stat.S_IMODE(os.stat(d.sock).st_mode), 0o766)

    def test_both_servers_serve_the_same_daemon(self):
        d = self.daemon(inet=True)
        self.assertEqual(d.proxy(inet=True).supervisor.getPID(), d.pid)
        self.assertEqual(d.proxy(inet=False).supervisor.getPID(), d.pid)

    def test_basic_auth_plain(self):
        d = self.daemon(unix=False, inet="username=bob\npassword=s3cret", start=False)
        d.auth = ("bob", "s3cret")
        d.start()
        self.assertEqual(d.rpc.getPID(), d.pid)
        for auth in (None, ("bob", "wrong"), ("alice", "s3cret"), ("", "")):
            headers = {}
            if auth:
                import base64

                headers["Authorization"] = "Basic " + base64.b64encode(("%s:%s" % auth).encode()).decode()
            status, h, _ = d.post(call("supervisor.getPID"), headers=headers)
            self.assertEqual(status, 401, auth)
            self.assertRegex(h["WWW-Authenticate"], r"^Basic realm=")

    def test_auth_guards_every_path(self):
        d = self.daemon(inet="username=bob\npassword=pw", unix=False)
        for path in ("/RPC2", "/logtail/x", "/mainlogtail", "/"):
            self.assertEqual(d.post(None, method="GET", path=path)[0], 401, path)

    def test_two_daemons_on_one_port(self):
        from harness import run_daemon

        d = self.daemon(unix=False, inet=True)
        e = self.daemon(unix=False, inet=True, start=False)
        e._port = d.port
        e.configure("")
        r = run_daemon(e)
        self.assertEqual(r.rc, 2)
        self.assertIn("Another program is already listening", r.err)
        self.assertEqual(d.rpc.getState()["statecode"], 1)

    def test_stale_unix_socket_is_replaced(self):
        d = self.daemon(start=False)
        import socket

        s = socket.socket(socket.AF_UNIX)
        s.bind(d.sock)
        s.close()
        d.start()
        self.assertEqual(d.rpc.getPID(), d.pid)
