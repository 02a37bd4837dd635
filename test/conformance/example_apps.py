"""Prepares the apps of examples/apps for the hosts of hosts.py, and sends requests to them."""

import glob
import http.client
import os
import re
import secrets
import shutil
import subprocess
import sys
import tarfile
from contextlib import closing
from pathlib import Path

from hosts import EXIT_SKIPPED, FOLDER, Host, wrong
from network import inside
from waiting import PATIENCE, SLOW

EXAMPLES = Path(__file__).resolve().parents[2] / "examples/apps"

# A broken version fails with this message.
FAULT = "this version is broken"


def require(pattern: str) -> str:
    """Returns the path of a program, or of a file that matches the pattern. It skips the case if there is none."""
    found = shutil.which(pattern) or max(glob.glob(pattern), default="")
    if not found:
        print(f"needs {pattern}: sudo .ci/install --all-apps")
        sys.exit(EXIT_SKIPPED)
    return found


class App:
    """A working copy of an example. Requests come from outside, a host that is no member of the cluster."""

    name: str  # the name of the folder, the app and its service
    fault: tuple[str, str]  # a file, and content for it that breaks the server
    replicas = 2  # the number of endpoints on three hosts
    survivors = 2  # the number of endpoints after the loss of a host that had one
    has_notes = False
    has_websocket = False

    def __init__(self, outside: Host) -> None:
        self.outside = outside
        self.folder = Path(FOLDER, self.name)
        self.secrets: dict[str, str] = {}
        shutil.copytree(EXAMPLES / self.name, self.folder)
        self.set_up()

    def set_up(self) -> None:
        """Checks that the servers are installed, and provides what the app expects from its surroundings."""

    def build(self, folder: Path) -> None:
        """Does what a developer does before each deploy."""

    def edit_config(self, old: str, new: str) -> None:
        file = self.folder / "supvisors.conf"
        file.write_text(file.read_text().replace(old, new))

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

    def endpoints(self, host: Host) -> list[str]:
        """Returns ADDRESS:PORT for each endpoint of the app's service that the host knows."""
        return re.findall(rf"^{self.name} +(\S+:\d+) ", host.ctl(f"services {self.name}", quiet=True).text, re.M)

    def send(
        self, endpoint: str, path: str, body: str | None = None, headers: dict[str, str] | None = None
    ) -> http.client.HTTPConnection:
        """Sends a GET, or a POST if there is a body. The caller reads the response and closes the connection."""
        connection = http.client.HTTPConnection(endpoint, timeout=PATIENCE * SLOW)
        headers = {"Host": f"{self.name}.example.com", "Connection": "close", **(headers or {})}
        with inside(self.outside.machine.space):
            connection.request("GET" if body is None else "POST", path, body, headers)
        return connection

    def request(self, endpoint: str, path: str, body: str | None = None) -> str:
        return receive(self.send(endpoint, path, body))


def receive(connection: http.client.HTTPConnection) -> str:
    """Returns the body of a response that must be a success, and closes the connection."""
    with closing(connection):
        response = connection.getresponse()
        text = response.read().decode().strip()
    if response.status >= 300:
        wrong(f"{connection.host}:{connection.port} responded with status {response.status}: {text}")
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
        self.secrets = {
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
    replicas = 3

    def set_up(self) -> None:
        require("/usr/sbin/nginx")
        self.edit_config("/usr/sbin/php-fpm8.2", require("/usr/sbin/php-fpm*"))


class Go(App):
    name = "go"
    fault = ("broken.go", f'package main\nfunc init() {{ panic("{FAULT}") }}')
    replicas = 1
    survivors = 0
    has_notes = True

    def set_up(self) -> None:
        self.edit_config("nodes=host1", "nodes=n2")

    def build(self, folder: Path) -> None:
        subprocess.run([require(os.environ.get("GO", "go")), "build"], cwd=folder, check=True)


APPS: dict[str, type[App]] = {app.name: app for app in (Django, Node, Ruby, PHP, Go)}
