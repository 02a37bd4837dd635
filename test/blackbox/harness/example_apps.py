"""Prepares the apps of examples/apps for the hosts of hosts.py, and sends requests to them."""

import glob
import http.client
import os
import re
import secrets
import shutil
import socket
import ssl
import subprocess
import sys
import tarfile
from contextlib import closing
from pathlib import Path

from hosts import EXIT_SKIPPED, EXIT_TIMED_OUT, FOLDER, ROLLOUT_PATIENCE, Host, cluster, need, wrong
from network import inside
from waiting import PATIENCE, SLOW

EXAMPLES = Path(__file__).resolve().parents[3] / "examples/apps"

# A broken version fails with this message.
FAULT = "this version is broken"


def require(pattern: str) -> str:
    """Returns the path of a program, or of a file that matches the pattern. It skips the case if there is none."""
    found = shutil.which(pattern) or max(glob.glob(pattern), default="")
    if not found:
        print(f"needs {pattern}: sudo .ci/install --all-apps")
        sys.exit(EXIT_SKIPPED)
    return found


def ingresses(host: Host) -> set[int]:
    """Returns the pids of the host's ingress processes."""
    return {pid for pid, command in host.processes().items() if "ingress-process" in command}


class Connection(http.client.HTTPSConnection):
    """A connection to a domain, as if DNS pointed it at the given host."""

    def __init__(self, domain: str, entry: Host, tls: ssl.SSLContext) -> None:
        super().__init__(domain, context=tls)
        self.entry, self.tls = entry, tls

    def connect(self) -> None:
        plain = socket.create_connection((self.entry.machine.address, self.port), PATIENCE * SLOW)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.sock = self.tls.wrap_socket(plain, server_hostname=self.host)


class App:
    """A working copy of an example. Requests come from outside, a host that is no member of the cluster."""

    name: str  # the name of the folder and the app
    fault: tuple[str, str]  # a file, and content for it that breaks the server
    replicas = 2  # the number of web servers on three hosts
    survivors = 2  # the number of web servers after the loss of a host that had one
    is_sticky = False
    has_notes = False
    has_websocket = False

    def __init__(self, outside: Host) -> None:
        self.outside = outside
        self.folder = Path(FOLDER, self.name)
        self.domain = f"{self.name}.example.com"
        self.good_versions: list[str] = []  # the versions that may serve, in the order of their deploys
        key, certificate = self.make_certificate()
        self.tls = ssl.create_default_context(cadata=certificate)
        self.secrets = {"SUPVISORS_CERTIFICATE": key + certificate}
        shutil.copytree(EXAMPLES / self.name, self.folder)
        self.set_up()

    def set_up(self) -> None:
        """Checks that the servers are installed, and provides what the app expects from its surroundings."""

    def build(self, folder: Path) -> None:
        """Does what a developer does before each deploy."""

    def make_certificate(self) -> tuple[str, str]:
        """Returns a key and a self-signed certificate for the domain."""
        options = f"""req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out certificate.pem
            -subj /CN={self.domain} -addext subjectAltName=DNS:{self.domain}"""
        self.outside.run(require("openssl"), *options.split()).checked("openssl")
        return Path(FOLDER, "key.pem").read_text(), Path(FOLDER, "certificate.pem").read_text()

    def edit(self, name: str, pattern: str, replacement: str) -> None:
        file = self.folder / name
        file.write_text(re.sub(pattern, replacement, file.read_text(), flags=re.M))

    def spread(self, replicas: int) -> None:
        """Sets the number of web servers, and lets them run on any host, without local data."""
        self.edit("supvisors.conf", r"^(replicas|sticky|max_per_node)=.*\n", "")
        self.edit("supvisors.conf", "^shared=", "disposable=")
        self.edit("supvisors.conf", "^domain=", f"replicas={replicas}\ndomain=")

    def form_cluster(self, count: int) -> list[Host]:
        """Returns hosts that have the app's secrets, and order no certificates."""
        hosts = cluster(count, disk_mb=128)
        for host in hosts:
            Path(host.disk, "lib/etc/conf.d/ingress.conf").write_text("[ingress]\nacme=none\n")
            host.must("update")
        for name, value in self.secrets.items():
            hosts[0].must(f"secret set {self.name} {name}", value)
        return hosts

    def make_version(self, version: str, broken: bool = False) -> Path:
        """Returns a new folder that is ready for deploy."""
        folder = Path(f"{self.folder}-{version}")
        shutil.copytree(self.folder, folder)
        (folder / "VERSION").write_text(version + "\n")
        if broken:
            file, content = self.fault
            (folder / file).write_text(content)
        self.build(folder)
        return folder

    def deploy(self, host: Host, version: str) -> None:
        self.good_versions.append(version)
        output = host.roll_out(f"deploy {self.make_version(version)} --soak 1")
        if "warning" in output.lower() or "SIGKILL" in output:
            wrong(f"an example must deploy without a warning: {output}")

    def deploy_broken(self, host: Host, version: str) -> None:
        # PHP's servers keep running, so its deploy fails only after the whole ready_timeout.
        result = host.ctl(f"deploy {self.make_version(version, broken=True)} --soak 1", limit=ROLLOUT_PATIENCE)
        need(result.status != EXIT_TIMED_OUT, f"the bad deploy did not end: {result.text}")
        if result.status != 1 or FAULT not in result.text:
            wrong(f"the bad deploy must fail and show the cause, but ended with {result.status}: {result.text}")

    def replica_nodes(self, host: Host) -> list[str]:
        """Returns the node of each RUNNING web server that the host knows."""
        programs = host.apps().get(self.name, {}).get("programs", [])
        replicas = (replica for program in programs if program["name"] == "web" for replica in program["replicas"])
        return [replica["node"] for replica in replicas if replica["state"] == "RUNNING"]

    def connection(self, host: Host) -> Connection:
        """Returns a connection to the host's ingress. Its first request opens it, in the caller's network."""
        return Connection(self.domain, host, self.tls)

    def send(self, host: Host, path: str, body: str | None = None, headers: dict[str, str] | None = None) -> Connection:
        """Sends a GET, or a POST if there is a body. The caller reads the response and closes the connection."""
        connection = self.connection(host)
        headers = {"Connection": "close", **(headers or {})}
        with inside(self.outside.machine.space):
            connection.request("GET" if body is None else "POST", path, body, headers)
        return connection

    def request(self, host: Host, path: str, body: str | None = None) -> str:
        return receive(self.send(host, path, body))


def receive(connection: Connection) -> str:
    """Returns the body of a response that must be a success, and closes the connection."""
    with closing(connection):
        response = connection.getresponse()
        text = response.read().decode().strip()
    if response.status >= 300:
        wrong(f"{connection.entry} responded with status {response.status}: {text}")
    return text


class Django(App):
    name = "django"
    fault = ("mysite/wsgi.py", f'raise RuntimeError("{FAULT}")')
    has_notes = True

    def set_up(self) -> None:
        require("/usr/bin/gunicorn")
        for module in ("django", "dj_database_url*", "psycopg2", "celery", "sqlalchemy"):
            require(f"/usr/lib/python3/dist-packages/{module}")
        programs = Path(require("/usr/lib/postgresql/*/bin/initdb")).parent
        script = f"""install -d -o postgres /srv/db /run/postgresql
            runuser -u postgres -- {programs}/initdb --no-sync --auth trust --encoding UTF8 /srv/db
            echo 'host all all samenet trust' >>/srv/db/pg_hba.conf
            runuser -u postgres -- {programs}/pg_ctl start -D /srv/db -l /srv/db/log -o '-h 0.0.0.0'
        """
        self.outside.run("sh", "-ec", script).checked("the start of PostgreSQL")
        self.secrets |= {
            "DATABASE_URL": f"postgresql://postgres@{self.outside}/postgres",
            "SECRET_KEY": secrets.token_hex(),
        }


class Node(App):
    name = "node"
    fault = ("server.js", f'throw new Error("{FAULT}");')
    has_websocket = True

    def set_up(self) -> None:
        require("npm")
        # The hosts cannot reach a registry, so the copy depends on an archive of Debian's ws.
        with tarfile.open(self.folder / "ws.tgz", "w:gz", dereference=True) as archive:
            archive.add(require("/usr/share/nodejs/ws"), "package")
        (self.folder / ".npmrc").write_text("offline=true\naudit=false\nupdate-notifier=false\n")
        self.outside.run("env", "-C", str(self.folder), "npm", "install", "./ws.tgz").checked("npm install")


class Ruby(App):
    name = "ruby"
    fault = ("app.rb", f'raise "{FAULT}"')

    def set_up(self) -> None:
        require("/usr/bin/bundle")
        require("/usr/bin/puma")
        require("/usr/share/rubygems-integration/all/specifications/sinatra-*")


class PHP(App):
    name = "php"
    fault = ("public/index.php", f'<?php throw new Exception("{FAULT}");')

    def set_up(self) -> None:
        require("/usr/sbin/apache2")
        require("/usr/sbin/php-fpm*")


class Go(App):
    name = "go"
    fault = ("broken.go", f'package main\nfunc init() {{ panic("{FAULT}") }}')
    replicas = 1
    survivors = 0
    is_sticky = True
    has_notes = True

    def build(self, folder: Path) -> None:
        subprocess.run([require(os.environ.get("GO", "go")), "build"], cwd=folder, check=True)


APPS: dict[str, type[App]] = {app.name: app for app in (Django, Node, Ruby, PHP, Go)}
