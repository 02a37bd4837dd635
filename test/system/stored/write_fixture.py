#!/usr/bin/env python3
"""Lets a release store data, and packs that data into testdata/RELEASE.tar.xz.

Usage: test/system/stored/write_fixture.py RELEASE COMMIT

Run it once for each new release, and commit the archive. It builds the release from the Git history, and needs go,
git, openssl and pebble. Two nodes run on the loopback interface for about two minutes.

The tests beside this script expect what it stores. If a release can store something new, add a step for that release
here, and a check there. The keys and passwords in the archives protect nothing.
"""

import argparse
import base64
import contextlib
import gzip
import json
import os
import pwd
import re
import socket
import sqlite3
import ssl
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parents[2]
TIMEOUT = 90
# The authority of a cluster lasts for 20 years, so no certificate can last much longer.
CERTIFICATE_DAYS = 7000
DOMAIN = "site.example.test"

NODE_CONFIG = """\
[supervisord]
logfile=%(here)s/log
pidfile=%(here)s/pid
childlogdir=%(here)s
identifier={name}
{daemon_options}
[unix_http_server]
file=%(here)s/sock
[inet_http_server]
port=127.0.0.1:{port}
username=admin
password=password
[supervisorctl]
serverurl=unix://%(here)s/sock
[rpcinterface:supvisors]
rules_files=%(here)s/rules.xml
{cluster_options}
[rest:edge]
port=127.0.0.1:{edge_port}
apis=device,agent
trust_loopback=false
[device]
lock_dir=%(here)s/locks
allow=host-config
proxy_file=%(here)s/proxy
[program:local]
command=/bin/sh -c "echo $GREETING >%(here)s/greeting && exec sleep 100000"
startsecs=0
[program:crasher]
command=/bin/sh -c "echo last words in %(here)s && exit 3"
autostart=false
autorestart=false
startsecs=0
"""

# Each of these programs sleeps, and has the given options.
SLEEPERS = {
    "stopped": "",
    "started": "autostart=false",
    "disabled": "",
    "suspended": "",
    "pool": "process_name=pool_%(process_num)d\nnumprocs=1",
    "antenna": "autostart=false",
    "cruncher": "autostart=false",
    "radar": "autostart=false",
}

RULES = """\
<root>
  <application name="antenna">
    <start_sequence>1</start_sequence>
    <programs>
      <program name="antenna"><identifiers>node1</identifiers><start_sequence>1</start_sequence></program>
    </programs>
  </application>
  <application name="cruncher">
    <start_sequence>1</start_sequence>
    <programs>
      <program name="cruncher"><identifiers>node1</identifiers><start_sequence>1</start_sequence></program>
    </programs>
  </application>
{}</root>
"""

QUORUM_RULES = """\
  <application name="radar">
    <partition_policy>QUORUM</partition_policy>
    <programs><program name="radar"><identifiers>node1</identifiers></program></programs>
  </application>
"""

JOB_CONFIG = """\
[notify:ops]
when=exited
command=/bin/true
[program:paused]
command=/bin/true
schedule=0 0 1 1 *
"""

RELEASE_CONFIG = """\
[release:code]
path=%(here)s/code
programs=local
user=%(ENV_NODE_USER)s
"""

INGRESS_CONFIG = """\
[ingress]
http=127.0.0.1:{http_port}
https=127.0.0.1:{https_port}
acme=%(ENV_NODE_ACME)s
"""

SET_RULES = """\
<root>
  <application name="plant">
    <start_sequence>1</start_sequence>
    <programs>
      <program name="console"><identifiers>node1</identifiers><start_sequence>1</start_sequence></program>
    </programs>
  </application>
</root>
"""

SET_CONFIG = """\
[group:plant]
programs=console
[program:console]
command=sleep 100000
autostart=false
startsecs=0
[program:set_{version}]
command=/bin/true
autostart=false
"""

SHOP_CONFIG = """\
[app:shop]
path=%(ENV_NODE_DIR)s/shop
user=%(ENV_NODE_USER)s
shared=data/
{app_options}
[program:web]
command=/bin/sh -c "echo $(cat version) $KEY $REMOVED >%(ENV_NODE_DIR)s/shop-report && exec sleep 100000"
startsecs=0
[program:worker]
command=sleep 100000
replicas=2
startsecs=0
"""

STICKY_OPTIONS = """\
sticky=true
copy_every=%(ENV_NODE_COPY_EVERY)s
prepare_once=cp version data/migration
"""

TASK_CONFIG = """\
[program:task]
command=/bin/sh -c "echo ran >>%(ENV_NODE_DIR)s/task-runs"
autostart=false
autorestart=false
startsecs=0
"""

SITE_CONFIG = f"""\
[app:site]
path=%(ENV_NODE_DIR)s/site
user=%(ENV_NODE_USER)s
nodes=node1
[program:pages]
command=%(ENV_NODE_PYTHON)s -m http.server --bind 127.0.0.1 %(ENV_NODE_SITE_PORT)s
port=%(ENV_NODE_SITE_PORT)s
domain={DOMAIN}
"""


def run(*args: str | Path, cwd: Path | None = None, env: dict[str, str] | None = None, stdin: str = "") -> str:
    """Runs a command that must succeed, and returns its standard output."""
    result = subprocess.run(args, cwd=cwd, env=env, input=stdin, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise RuntimeError(f"{args}: exit status {result.returncode}\n{result.stdout}{result.stderr}")
    return result.stdout


def wait_until(description: str, is_done: Callable[[], object], timeout: float = TIMEOUT) -> None:
    """Calls is_done until it returns a true value. A failed command or connection counts as false."""
    deadline = time.monotonic() + timeout
    failure = ""
    while time.monotonic() < deadline:
        try:
            if is_done():
                return
        except (OSError, RuntimeError) as error:
            failure = f": {error}"
        time.sleep(0.5)
    raise RuntimeError(f"timed out waiting until {description}{failure}")


def write_files(folder: Path, files: dict[str, str]) -> Path:
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content)
    return folder


def find_free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        ports = [server.getsockname()[1] for server in servers]
    return sorted(ports)


@contextlib.contextmanager
def launch(*args: str | Path, cwd: Path, env: dict[str, str]) -> Iterator[None]:
    """Runs a server for the duration of a with statement."""
    with subprocess.Popen(args, cwd=cwd, env=env, stdout=subprocess.DEVNULL) as server:
        try:
            yield
        finally:
            server.terminate()


def build_release(commit: str) -> Path:
    """Returns the folder with the binaries of a commit. The tests of upgrades use the same folders."""
    binaries = REPOSITORY / "bin" / "cache" / f"release-{commit}"
    if binaries.exists():
        return binaries
    partial = binaries.with_suffix(".partial")
    with tempfile.TemporaryDirectory() as folder:
        source = Path(folder)
        run("git", "archive", "--output", source / "source.tar", commit, cwd=REPOSITORY)
        run("tar", "xf", "source.tar", cwd=source)
        build = ["go", "build", "-trimpath", "-buildvcs=false", "-o", f"{partial}/", "./supvisors", "./supervisorctl"]
        run(*build, cwd=source, env=os.environ | {"CGO_ENABLED": "0"})
    return partial.rename(binaries)


class Node:
    """The folder and the ports of one daemon."""

    def __init__(self, folder: Path, binaries: Path, env: dict[str, str], ports: list[int]) -> None:
        self.folder = folder
        self.state = folder / "pid.state"
        self.binaries = binaries
        self.env = env | {"NODE_DIR": str(folder)}
        self.port, self.edge_port, self.http_port, self.https_port = ports

    def run_daemon_command(self, *args: str) -> None:
        run(self.binaries / "supvisors", *args, "-c", self.folder / "conf", cwd=self.folder, env=self.env)

    def ctl(self, *args: str | Path, stdin: str = "") -> str:
        client = self.binaries / "supervisorctl"
        return run(client, "-c", self.folder / "conf", *args, cwd=self.folder, env=self.env, stdin=stdin).strip()

    def await_running(self, name: str) -> None:
        wait_until(f"{name} runs", lambda: "RUNNING" in self.ctl("status", name))

    def call_edge_api(self, method: str, path: str, body: object = None) -> Any:
        """Calls the device API or the agent API, and returns the response if it is JSON."""
        data = body if isinstance(body, str) or body is None else json.dumps(body)
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.edge_port}{path}",
            method=method,
            data=None if data is None else data.encode(),
            headers={"Authorization": "Bearer " + (self.state / "global.key").read_text().strip()},
        )
        with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
            text = response.read()
        return json.loads(text) if text.startswith((b"{", b"[")) else None


class Fixture:
    """The steps by which a user stores data with a release. Only the folder "kept" goes into the archive."""

    def __init__(self, release: str, binaries: Path, folder: Path, servers: contextlib.ExitStack) -> None:
        self.release = release
        self.binaries = binaries
        self.servers = servers
        self.kept = folder / "kept"
        self.scratch = folder / "scratch"
        self.scratch.mkdir()
        ports = find_free_ports(13)
        self.pebble_ports = ports[8:12]
        self.env = {
            "PATH": "/usr/bin:/bin",
            "HOME": str(self.scratch),
            "XDG_CONFIG_HOME": str(self.kept / "client"),
            "SSL_CERT_FILE": str(self.scratch / "pebble.crt"),
            "NODE_ACME": f"https://127.0.0.1:{self.pebble_ports[0]}/dir",
            "NODE_COPY_EVERY": "10s",
            "NODE_PYTHON": sys.executable,
            "NODE_SITE_PORT": str(ports[12]),
            "NODE_USER": pwd.getpwuid(os.getuid()).pw_name,
        }
        self.node1 = Node(self.kept / "node1", binaries, self.env, ports[:4])
        self.node2 = Node(self.kept / "node2", binaries, self.env, ports[4:8])
        # The tests read these facts from facts.json. They differ in each run of this script.
        self.facts: dict[str, object] = {"folder": str(self.kept), "host": socket.gethostname(), "ports": ports[:8]}

    def is_at_least(self, release: str) -> bool:
        def split(name: str) -> tuple[list[int], str]:
            return [int(number) for number in re.findall(r"\d+", name)], name.lstrip("0123456789.")

        return split(self.release) >= split(release)

    def store_all(self) -> None:
        # Each step stands beside the first release that can do it.
        steps = [
            ("0.2", self.start_authority),
            ("0.1a", self.start_nodes),
            ("0.1a", self.register_second_node),
            ("0.1a", self.use_edge_apis),
            ("0.1b", self.create_tokens),
            ("0.1c", self.apply_set_and_release),
            ("0.1c", self.take_lease),
            ("0.1d", self.save_login),
            ("0.1d", self.deploy_shop),
            ("0.1d", self.deploy_site),
            ("0.3", self.save_data),
            ("0.1a", self.disable_program),
            ("0.1b", self.start_and_stop_programs),
            ("0.1b", self.await_usage),
            ("0.1c", self.drain_and_back_up),
        ]
        for since, step in steps:
            if self.is_at_least(since):
                print(f"{self.release}: {step.__name__}", flush=True)
                step()
        self.servers.close()
        if self.is_at_least("0.1d"):
            self.write_shop_data("live")  # The daemons have stopped, so the copy keeps its own data.
        self.facts["time"] = int(time.time())
        write_files(self.kept, {"facts.json": json.dumps(self.facts, indent=2) + "\n"})

    def start_authority(self) -> None:
        """Starts Pebble, the test server of Let's Encrypt, with a name server that resolves each name to 127.0.0.1."""
        listen, management, dns, dns_management = (f"127.0.0.1:{port}" for port in self.pebble_ports)
        request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext subjectAltName=IP:127.0.0.1"
        run("openssl", *request.split(), "-keyout", "pebble.key", "-out", "pebble.crt", cwd=self.scratch)
        config = {
            "listenAddress": listen,
            "managementListenAddress": management,
            "httpPort": self.node1.http_port,
            "certificate": "pebble.crt",
            "privateKey": "pebble.key",
            "certificateValidityPeriod": CERTIFICATE_DAYS * 86400,
            "profiles": {"default": {"description": "long", "validityPeriod": CERTIFICATE_DAYS * 86400}},
        }
        write_files(self.scratch, {"pebble.json": json.dumps({"pebble": config})})
        env = os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
        unused = ["-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01="]
        for command in (
            ["pebble-challtestsrv", "-dns01", dns, "-management", dns_management, *unused],
            ["pebble", "-config", "pebble.json", "-dnsserver", dns],
        ):
            self.servers.enter_context(launch(*command, cwd=self.scratch, env=env))

    def make_config(self, node: Node) -> str:
        has_certificates = self.is_at_least("0.1b")
        switches = {"restore_state": "0.1b", "audit": "0.1b", "fleet": "0.1c"}
        members = f"supvisors_list=<node1>127.0.0.1:{self.node1.port},<node2>127.0.0.1:{self.node2.port}"
        config = NODE_CONFIG.format(
            name=node.folder.name,
            port=node.port,
            edge_port=node.edge_port,
            daemon_options="\n".join(f"{name}=true" for name, since in switches.items() if self.is_at_least(since)),
            cluster_options="" if has_certificates else members,
        )
        for name, options in SLEEPERS.items():
            config += f"[program:{name}]\ncommand=sleep 100000\nstartsecs=0\n{options}\n"
        if self.is_at_least("0.1b"):
            config += JOB_CONFIG
        if self.is_at_least("0.1c"):
            config += RELEASE_CONFIG
            (node.folder / "code").mkdir(parents=True)
        if self.is_at_least("0.1d"):
            config += INGRESS_CONFIG.format(http_port=node.http_port, https_port=node.https_port)
        return config

    def start_nodes(self) -> None:
        rules = RULES.format(QUORUM_RULES if self.is_at_least("0.1c") else "")
        for node in (self.node1, self.node2):
            write_files(node.folder, {"conf": self.make_config(node), "rules.xml": rules})
            if self.is_at_least("0.1b") and node is self.node1:
                node.run_daemon_command("cluster", "init", "--yes", "--lifetime", f"{CERTIFICATE_DAYS}d")
            elif self.is_at_least("0.1b"):
                node.run_daemon_command("join", re.findall(r"svj_\S+", self.node1.ctl("join-token"))[0], "--yes")
            command = [self.binaries / "supvisors", "-n", "-c", node.folder / "conf"]
            self.servers.enter_context(launch(*map(str, command), cwd=node.folder, env=node.env))
            node.await_running("local")
        self.node1.await_running("cruncher")
        wait_until("the second node is in operation", lambda: "OPERATION" in self.node2.ctl("sstate"))

    def register_second_node(self) -> None:
        call = self.node2.call_edge_api
        call("DELETE", "/node")
        call("POST", "/node", {"organization": "supvisors", "token": "admin:password", "name": "registered"})
        call("PUT", "/node/configstate", {"state": "configured"})
        wait_until("the second node is back", lambda: "OPERATION" in self.node2.ctl("sstate"))

    def use_edge_apis(self) -> None:
        call = self.node1.call_edge_api
        run("openssl", "genpkey", "-algorithm", "ed25519", "-out", self.scratch / "signer.key")
        public_key = run("openssl", "pkey", "-in", self.scratch / "signer.key", "-pubout")
        call("PUT", "/trust/signer.pem", public_key)
        attribute = {"type": "UserInputAttributes", "label": "input", "publishable": False}
        call("POST", "/attribute", attribute | {"mappings": {"GREETING": "hello"}})
        call("POST", "/service/configstate", {"url": "suspended", "org": "supvisors", "configState": "suspended"})
        proxy = {"type": "socks5", "ip": "192.0.2.1", "port": 1080}
        call("PATCH", "/v1/device/host-config", {"network": {"proxy": proxy}})
        wait_until("the node has an agreement", lambda: call("GET", "/agreement")["agreements"]["active"])
        self.facts |= {
            "api_key": (self.node1.state / "global.key").read_text().strip(),
            "uuid": call("GET", "/v1/device")["uuid"],
            "trusted_key": public_key,
            "agreement": call("GET", "/agreement")["agreements"]["active"][0]["current_agreement_id"],
            "events": [event["message"] for event in call("GET", "/eventlog/all")],
        }

    def create_tokens(self) -> None:
        self.facts["token"] = self.node1.ctl("token", "create", "script", "--role", "read")
        self.facts["revoked_token"] = self.node1.ctl("token", "create", "former", "--role", "read")
        self.node1.ctl("token", "revoke", "former")

    def apply_set_and_release(self) -> None:
        for version in ("v1", "v2"):
            files = {"plant.conf": SET_CONFIG.format(version=version), "rules.xml": SET_RULES}
            self.node1.ctl("apply", write_files(self.scratch / "set", files), "--yes", "--soak", "0")
            self.node1.ctl("deploy", "code", write_files(self.scratch / "code", {"version": version}), "--soak", "0")

    def take_lease(self) -> None:
        wait_until("radar has a lease", lambda: self.node1.ctl("start_process", "CONFIG", "radar:radar"))
        self.node1.await_running("radar")
        self.node1.ctl("stop_process", "radar:radar")

    def save_login(self) -> None:
        login = self.node1.ctl("token", "create", "laptop", "--role", "admin", "--login")
        run(self.binaries / "supervisorctl", "login", login, "--name", "test", cwd=self.scratch, env=self.env)

    def deploy_shop(self) -> None:
        node = self.node1
        is_sticky = self.is_at_least("0.3")
        config = SHOP_CONFIG.format(app_options=STICKY_OPTIONS if is_sticky else "")
        if is_sticky:
            config += TASK_CONFIG
        node.ctl("secret", "set", "shop", "KEY", stdin="stored-secret")
        node.ctl("secret", "set", "shop", "REMOVED", stdin="removed-secret")
        node.ctl("drain", "node2")  # The replicas, and so the data, must be on node1.
        for version in ("v1", "v2"):
            files = {"supvisors.conf": config, "version": version}
            node.ctl("deploy", write_files(self.scratch / "shop", files), "--soak", "0")
            self.write_shop_data(version)
        if self.is_at_least("0.4"):
            snapshots = re.findall(r"(snapshot-\S+).*version 2", node.ctl("data", "shop"))
            if not snapshots:
                raise RuntimeError("the deploy took no snapshot, because this machine is too busy: try again")
            self.facts["snapshot"] = snapshots[0]
        if is_sticky:
            node.ctl("start", "shop:task")
        node.ctl("secret", "rm", "shop", "REMOVED")
        node.ctl("scale", "shop:worker=3")
        node.ctl("stop", "shop:worker_1")
        node.ctl("undrain", "node2")

    def deploy_site(self) -> None:
        """Deploys an app with a domain, and stops its server, so that the tests need no Python."""
        files = {"supvisors.conf": SITE_CONFIG, "index.html": "site"}
        self.node1.ctl("deploy", write_files(self.scratch / "site", files), "--soak", "0")
        if self.is_at_least("0.2"):
            self.await_certificate()
        self.node1.ctl("stop", "site:*")

    def await_certificate(self) -> None:
        context = ssl.create_default_context()
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE

        def fetch_certificate() -> bool:
            with socket.create_connection(("127.0.0.1", self.node1.https_port)) as connection:
                with context.wrap_socket(connection, server_hostname=DOMAIN) as tls:
                    certificate = tls.getpeercert(binary_form=True) or b""
            self.facts["certificate"] = base64.b64encode(certificate).decode()
            return b"Pebble" in certificate

        wait_until("the site has its certificate", fetch_certificate)

    def write_shop_data(self, text: str) -> None:
        """Replaces the data of the shop with an upload and a database that both contain the text."""
        data = write_files(self.node1.folder / "shop/shared/data", {"upload": text})
        with contextlib.closing(sqlite3.connect(data / "shop.db")) as database:
            database.execute("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item)")
            database.execute("REPLACE INTO orders VALUES (1, ?)", [f"order of {text} data"])
            database.commit()

    def save_data(self) -> None:
        self.write_shop_data("saved")
        self.node1.ctl("data", "save", "shop", self.kept / "data.tar.gz")
        self.write_shop_data("copied")

        def is_copied() -> bool:
            databases = self.node2.state.glob("data/shop/copy-*/data/shared/data/shop.db")
            return any(b"order of copied data" in file.read_bytes() for file in databases)

        wait_until("the second node has a copy", is_copied)

    def disable_program(self) -> None:
        self.node1.ctl("disable", "disabled")

    def start_and_stop_programs(self) -> None:
        node = self.node1
        node.ctl("stop", "stopped", "paused")
        node.ctl("start", "started")
        node.ctl("update_numprocs", "pool", "2")
        if self.is_at_least("0.6"):
            node.ctl("stop_application", "cruncher")
        with contextlib.suppress(RuntimeError):  # The program may crash before the command has returned.
            node.ctl("start", "crasher")
        wait_until("the crash is reported", lambda: "last words" in node.ctl("crash", "crasher"))

    def await_usage(self) -> None:
        """Waits for a measurement of the resource usage, which the daemon takes once a minute."""
        time.sleep(65)
        if not self.is_at_least("0.1d"):  # Earlier releases create their file only at each tenth minute of the clock.
            wait_until("the usage is stored", lambda: any(self.node1.state.glob("usage.*")), timeout=660)

    def drain_and_back_up(self) -> None:
        self.node1.ctl("drain", "node2")
        for node in (self.node1, self.node2):
            backup = self.scratch / "backup.tar.gz"
            node.ctl("backup", backup)
            # A backup repeats the state folder, so it takes little space in the archive unless it is compressed.
            (self.kept / f"backup-{node.folder.name}.tar").write_bytes(gzip.decompress(backup.read_bytes()))
            backup.unlink()


def pack(folder: Path, archive: Path) -> None:
    """Packs a folder without the logs, the reserved disk space, and the reports that each start writes again."""

    def select(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        if re.fullmatch(r"node\d/(log|[^/]*\.log|locks|greeting|shop-report|pid.state/reserve.tmp)", entry.name):
            return None
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = ""
        return entry

    with tarfile.open(archive, "w:xz") as tar:
        for path in sorted(folder.iterdir()):
            tar.add(path, path.name, filter=select)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("release")
    parser.add_argument("commit")
    args = parser.parse_args()
    archive = HERE / "testdata" / f"{args.release}.tar.xz"
    if archive.exists():
        sys.exit(f"{archive} exists, and the data of a release never changes")
    binaries = build_release(args.commit)
    with tempfile.TemporaryDirectory(prefix="stored-", dir="/tmp") as folder:
        with contextlib.ExitStack() as servers:
            fixture = Fixture(args.release, binaries, Path(folder), servers)
            fixture.store_all()
        pack(fixture.kept, archive)
    print(f"{archive}: {archive.stat().st_size} bytes")


if __name__ == "__main__":
    main()
