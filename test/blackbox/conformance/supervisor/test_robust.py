"""Robustness: load, hostile clients, limits, bad files."""

import os
import resource
import signal
import time
import xmlrpc.client

from harness import Case, cases, run_daemon


def prog(name="p", **options):
    options.setdefault("command", "/bin/sleep 1000")
    options.setdefault("startsecs", 0)
    return "[program:%s]\n%s\n" % (name, "\n".join("%s=%s" % kv for kv in options.items()))


class Load(Case):
    heavy = True

    def test_flapping_children(self):
        d = self.daemon(
            prog("flap", command="/bin/true", autorestart="true", numprocs=10, process_name="f%(process_num)d")
            + prog("calm")
        )
        pid = d.wait_state("calm", "RUNNING")["pid"]
        end = time.time() + 3
        while time.time() < end:
            self.assertEqual(d.rpc.getState()["statecode"], 1)
            time.sleep(0.05)
        self.assertEqual(d.info("calm")["pid"], pid)
        d.signal(signal.SIGTERM)
        self.assertEqual(d.wait_exit(20), 0)
        self.assertEqual(d.pids(), [])

    def test_fifty_megabytes_of_output(self):
        d = self.daemon(
            prog("big", command="@DIR@/big", autorestart="false", stdout_logfile="@DIR@/out", stdout_logfile_maxbytes=0)
            + prog("calm"),
            scripts={"big": "head -c 52428800 /dev/zero\n"},
        )
        d.wait_state("calm", "RUNNING")
        d.wait_state("big", "EXITED", 60)
        self.assertEqual(os.path.getsize(d.path("out")), 52428800)

    def test_fast_output_with_rotation_stays_bounded(self):
        d = self.daemon(
            prog(
                "big",
                command="@DIR@/big",
                autorestart="false",
                stdout_logfile="@DIR@/out",
                stdout_logfile_maxbytes="1MB",
                stdout_logfile_backups=2,
            ),
            scripts={"big": "head -c 20000000 /dev/zero\n"},
        )
        d.wait_state("big", "EXITED", 60)
        files = [n for n in os.listdir(d.dir) if n.startswith("out")]
        self.assertLessEqual(sorted(files), ["out", "out.1", "out.2"])
        self.assertLess(sum(os.path.getsize(d.path(n)) for n in files), 5000000)

    def test_two_hundred_programs(self):
        d = self.daemon(prog("many", numprocs=200, process_name="m%(process_num)03d"))
        d.wait_all(timeout=60)
        self.assertEqual(len(d.rpc.getAllProcessInfo()), 200)
        self.assertEqual(len({i["pid"] for i in d.rpc.getAllProcessInfo()}), 200)
        self.assertEqual([r["status"] for r in d.rpc.stopProcessGroup("many")], [80] * 200)
        self.assertEqual([r["status"] for r in d.rpc.startProcessGroup("many")], [80] * 200)
        d.rpc.shutdown()
        self.assertEqual(d.wait_exit(40), 0)
        self.assertEqual(d.pids(), [])

    def test_a_thousand_calls(self):
        d = self.daemon(prog())
        d.wait_state("p", "RUNNING")
        p = d.proxy().supervisor
        for _ in range(1000):
            self.assertEqual(p.getPID(), d.pid)

    def test_connections_are_not_leaked(self):
        d = self.daemon(prog())
        before = len(os.listdir("/proc/%d/fd" % d.pid))
        for _ in range(200):
            d.proxy().supervisor.getPID()
        time.sleep(0.5)
        self.assertLess(len(os.listdir("/proc/%d/fd" % d.pid)), before + 20)

    def test_children_do_not_leak_descriptors(self):
        d = self.daemon(prog())
        d.wait_state("p", "RUNNING")
        d.rpc.stopProcess("p")
        d.rpc.startProcess("p")
        time.sleep(0.3)
        before = len(os.listdir("/proc/%d/fd" % d.pid))
        for _ in range(10):
            d.wait_state("p", "RUNNING")
            d.rpc.stopProcess("p")
            d.rpc.startProcess("p")
        time.sleep(0.3)
        self.assertLessEqual(len(os.listdir("/proc/%d/fd" % d.pid)), before + 2)


class Clients(Case):
    def test_silent_connections(self):
        d = self.daemon(prog(), inet=True)
        socks = [d.socket(inet=bool(i % 2)) for i in range(30)]
        self.addCleanup(lambda: [s.close() for s in socks])
        t = time.time()
        self.assertEqual(d.rpc.getPID(), d.pid)
        self.assertLess(time.time() - t, 3)

    @cases(
        line=(b"POST /RPC2 HT",),
        headers=(b"POST /RPC2 HTTP/1.1\r\nContent-Length: 100\r\n",),
        body=(b"POST /RPC2 HTTP/1.1\r\nContent-Length: 100\r\n\r\n<methodCall>",),
    )
    def test_half_a_request(self, data):
        d = self.daemon(prog())
        s = d.socket()
        self.addCleanup(s.close)
        s.sendall(data)
        self.assertEqual(d.rpc.getPID(), d.pid)
        s.close()
        self.assertEqual(d.rpc.getPID(), d.pid)

    @cases(
        junk=(b"\x00\x01\x02\r\n\r\n",),
        words=(b"one two three four five\r\n\r\n",),
        tls=(b"\x16\x03\x01\x00\xa5\x01\x00\x00\xa1\x03\x03" + b"x" * 100 + b"\r\n\r\n",),
        newlines=(b"\r\n\r\n\r\n\r\n",),
    )
    def test_garbage(self, data):
        d = self.daemon(prog())
        s = d.socket()
        self.addCleanup(s.close)
        s.sendall(data)
        time.sleep(0.2)
        self.assertEqual(d.rpc.getPID(), d.pid)

    def test_client_that_leaves_before_the_answer(self):
        d = self.daemon(prog(autostart="false", startsecs=2))
        body = (
            b"<methodCall><methodName>supervisor.startProcess</methodName><params><param>"
            b"<value><string>p</string></value></param></params></methodCall>"
        )
        s = d.socket()
        s.sendall(b"POST /RPC2 HTTP/1.1\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
        time.sleep(0.3)
        s.close()
        d.wait_state("p", "RUNNING")

    def test_follower_that_never_reads(self):
        d = self.daemon(
            prog("talk", command="@DIR@/talk", stdout_logfile="@DIR@/o"),
            scripts={"talk": "while :; do head -c 100000 /dev/zero; sleep 0.05; done\n"},
        )
        s = d.socket()
        self.addCleanup(s.close)
        s.sendall(b"GET /logtail/talk HTTP/1.1\r\nHost: x\r\n\r\n")
        time.sleep(1.5)
        self.assertEqual(d.rpc.getPID(), d.pid)

    def test_deeply_nested_value(self):
        d = self.daemon(prog())
        v = "<value><array><data>" * 200 + "</data></array></value>" * 200
        status = d.post(
            "<methodCall><methodName>supervisor.getPID</methodName><params><param>"
            + v
            + "</param></params></methodCall>"
        )[0]
        self.assertIn(status, (200, 400, 500))
        self.assertEqual(d.rpc.getPID(), d.pid)


class Files(Case):
    def test_unreadable_config(self):
        if os.getuid() == 0:
            # root reads everything; a directory is as unreadable as it gets
            d = self.daemon(start=False)
            os.remove(d.conf)
            os.mkdir(d.conf)
        else:
            d = self.daemon(start=False)
            os.chmod(d.conf, 0)
        r = run_daemon(d)
        self.assertEqual(r.rc, 2)
        self.assertTrue(r.err.startswith("Error: could not read config file " + d.conf), r)

    def test_log_directory_removed_at_run_time(self):
        import shutil

        d = self.daemon(
            prog(autostart="false", stdout_logfile="@DIR@/logs/o", stderr_logfile="NONE", startretries=0) + prog("q"),
            start=False,
        )
        os.mkdir(d.path("logs"))
        d.start()
        shutil.rmtree(d.path("logs"))
        try:
            d.rpc.startProcess("p")
        except xmlrpc.client.Error:
            pass  # how it fails is not asserted, only that the daemon goes on
        self.assertEqual(d.rpc.getState()["statecode"], 1)
        d.wait_state("q", "RUNNING")

    def test_config_with_a_byte_order_mark_free_utf8_comment(self):
        d = self.daemon("; \u00fcml\u00e4ut \u4e2d\n" + prog())
        d.wait_state("p", "RUNNING")

    def test_crlf_config(self):
        d = self.daemon("", start=False)
        text = d.read("supervisord.conf") + prog()
        d.write("supervisord.conf", text.replace("\n", "\r\n").encode())
        d.start()
        d.wait_state("p", "RUNNING")

    def test_low_descriptor_limit(self):
        def low():
            resource.setrlimit(resource.RLIMIT_NOFILE, (64, 64))

        d = self.daemon(
            prog("m", numprocs=40, process_name="m%(process_num)d", startretries=1, autostart="false"),
            supervisord="minfds=64",
            preexec=low,
        )
        p = d.proxy().supervisor
        rows = p.startProcessGroup("m", False)
        bad = [r for r in rows if r["status"] != 80]
        self.assertTrue(bad)  # not all of them can be started
        self.assertEqual(p.getState()["statecode"], 1)
        p.stopAllProcesses()
        self.assertEqual(p.getState()["statecode"], 1)
