"""The cluster's own identity: init, join, revoke, rotate. The cases follow each other."""

# weight: 3
import base64
import http.client
import os
import shutil
import socket
import ssl
import subprocess
import time
import xmlrpc.client

from cluster_harness import SLOW, SUPERVISORD, Cluster, ClusterCase, node_env, wait_until
from harness import PATIENCE

BASE = """[inet_http_server]
port=127.0.0.1:%(port)d
username=ops
password=pw
[supervisord]
logfile=%%(here)s/supervisord.log
pidfile=%%(here)s/supervisord.pid
childlogdir=%%(here)s
identifier=%(nick)s
[rpcinterface:supervisor]
supervisor.rpcinterface_factory = supervisor.rpcinterface:make_main_rpcinterface
[supervisorctl]
serverurl=http://127.0.0.1:%(port)d
username=ops
password=pw
"""
C = FAILURE = None


def command(node, *words):
    """A command of the node program, which knows nothing of a running daemon."""
    env = node_env({"CONFORMANCE_CLUSTER": C.tag, "CONFORMANCE_NODE": node.nick})
    p = subprocess.run(
        [shutil.which(SUPERVISORD) or SUPERVISORD, *words, "-c", node.conf],
        cwd=node.dir,
        env=env,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        timeout=60 * SLOW,
    )
    return p.returncode, p.stdout.decode("utf-8", "replace")


def join(node, by, *flags):
    """Bring a node in, by a token that another one has made."""
    code, token = by.ctl("join-token", *flags)
    assert code == 0 and len(token.split()) == 1, "no join token: %r" % token
    code, text = command(node, "join", token.strip(), "--yes")
    assert code == 0, "not joined: %r" % text
    node.start()


def found():
    """The first node makes the cluster, the others are brought in."""
    n1, n2, n3 = C
    code, text = command(n1, "cluster", "init", "--yes")
    assert code == 0, "no cluster init: %r" % text[-200:]
    n1.start()
    wait_until(lambda: rpc(n1).supervisor.getState(), PATIENCE, "the first node to answer")
    join(n2, n1)
    join(n3, n1)


def setUpModule():
    global C, FAILURE
    C = Cluster(start=False)
    for node in C:
        node.write("supervisord.conf", BASE % vars(node))
    try:
        found()
    except Exception as exc:  # told by each case
        FAILURE = exc


def tearDownModule():
    C.close()


class Login(xmlrpc.client.Transport):
    """User and password are in the URL; no call waits for ever."""

    def make_connection(self, host):
        connection = super().make_connection(host)
        connection.timeout = 20 * SLOW
        return connection


def rpc(node):
    return xmlrpc.client.ServerProxy("http://ops:pw@127.0.0.1:%d/RPC2" % node.port, transport=Login())


def states(node):
    """{nick: state} of all nodes, as this one sees them."""
    return {i["nick_identifier"]: i["statename"] for i in rpc(node).supvisors.get_all_instances_info()}


def together(*nodes, timeout=90):
    nicks = {n.nick for n in nodes}
    wait_until(
        lambda: all({k for k, v in states(n).items() if v == "RUNNING"} == nicks for n in nodes),
        timeout,
        "%s to see each other" % sorted(nicks),
    )


def file_of(node, name):
    found = [os.path.join(f, name) for f, _, names in os.walk(node.dir) if name in names]
    return found[0] if found else None


class Identity(ClusterCase):
    def setUp(self):
        if FAILURE:
            self.fail(FAILURE)
        self.n1, self.n2, self.n3 = C

    def test_1_three_nodes_without_a_copied_file(self):
        together(*C)

        def agreed():
            masters = {rpc(n).supvisors.get_master_identifier().get("identifier", "") for n in C}
            return len(masters) == 1 and "" not in masters

        wait_until(agreed, PATIENCE, "one Master")

    def test_2_certificates(self):
        wait_until(lambda: file_of(self.n2, "ca.key") or file_of(self.n3, "ca.key"), PATIENCE, "a second holder")
        self.assertTrue(file_of(self.n1, "ca.key"))
        self.assertEqual(sum(bool(file_of(n, "ca.key")) for n in C), 2)
        for n in C:
            self.assertEqual(os.stat(file_of(n, "node.key")).st_mode & 0o077, 0)
        context = ssl.create_default_context(cafile=file_of(self.n1, "ca.crt"))
        context.check_hostname = False
        with socket.create_connection(("127.0.0.1", self.n2.port), 10) as raw, context.wrap_socket(raw) as s:
            self.assertIn("'n2'", str(s.getpeercert()))
            login = base64.b64encode(b"ops:pw").decode()
            s.sendall(
                (
                    "GET /supervisor/getPID HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n"
                    "Authorization: Basic %s\r\n\r\n" % login
                ).encode()
            )
            self.assertIn(b" 200 ", s.recv(4000))

    def test_3_a_token_for_scripts_is_good_everywhere(self):
        code, token = self.n1.ctl("token", "create", "fleet")
        self.assertEqual(code, 0, token)

        def status(node):
            c = http.client.HTTPConnection("127.0.0.1", node.port, timeout=10)
            c.request("GET", "/supervisor/getPID", headers={"Authorization": "Bearer " + token.strip()})
            code = c.getresponse().status
            c.close()
            return code

        wait_until(lambda: [status(n) for n in C] == [200] * 3, 5, "the token on all nodes")
        self.assertEqual(self.n3.ctl("token", "revoke", "fleet")[0], 0)
        wait_until(lambda: [status(n) for n in C] == [401] * 3, 5, "its end on all nodes")

    def test_4_a_new_secret_loses_nobody(self):
        together(*C)
        code, text = self.n2.ctl("rotate-secret")
        self.assertEqual(code, 0, text)
        end = time.monotonic() + 12  # a node that is not heard any more is lost after 4 s
        while time.monotonic() < end:
            self.assertEqual([set(states(n).values()) for n in C], [{"RUNNING"}] * 3)
            time.sleep(0.5)
        self.n2.stop()
        self.n2.start()
        together(*C)

    def test_5_who_was_away_gets_the_new_secret(self):
        self.n3.stop()
        wait_until(lambda: states(self.n1)["n3"] != "RUNNING", PATIENCE, "n3 to be missed")
        code, text = self.n1.ctl("rotate-secret")
        self.assertEqual(code, 0, text)
        self.n3.start()
        together(*C)

    def test_6_revoked_for_ever(self):
        code, text = self.n1.ctl("revoke", "n3")
        self.assertEqual(code, 0, text)
        wait_until(lambda: [states(n)["n3"] for n in (self.n1, self.n2)] == ["ISOLATED"] * 2, 5, "n3 to be shut out")
        for node in (self.n3, self.n2):
            node.stop()
            node.start()
        together(self.n1, self.n2)
        end = time.monotonic() + 10
        while time.monotonic() < end:
            self.assertNotIn("RUNNING", [states(n).get("n3") for n in (self.n1, self.n2)])
            time.sleep(0.5)
