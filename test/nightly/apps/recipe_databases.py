"""Follows "PostgreSQL and Redis" of docs/apps/recipes.md on two hosts.

Another app writes rows and keys from both hosts. They must survive a deploy, a restart, a move and a restore, and no
second server may run meanwhile.
"""

import contextlib
import re
import shlex
import subprocess
import threading
import time
from pathlib import Path

from example_apps import require
from hosts import CLIENT, CONFIG_FILE, FOLDER, Host, Result, cluster, right, say, wait, wrong
from recipe_page import Page

# APPS has the name of each app's server process.
APPS = {"postgres": "postgres", "redis": "redis-server"}

# The migration shows that the database is reachable before any program of the app runs.
SHOP = """[app:shop]
shell=true
prepare_once=psql "$DATABASE_URL" -c 'CREATE TABLE notes (note text PRIMARY KEY)'
[program:worker]
command=sleep 100000
replicas=all
"""


def count_servers(name: str) -> int:
    """Returns the number of processes of that name on all hosts, without those that such a process has forked."""
    parents = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if found := re.match(rf"(\d+) \({name}\) [^Z] (\d+)", stat.read_text()):
                parents[found[1]] = found[2]
    return sum(parent not in parents for parent in parents.values())


class Databases:
    """The recipe's apps on a cluster, and the notes that they must have."""

    def __init__(self) -> None:
        self.page = Page("apps/recipes.md", "PostgreSQL and Redis")
        programs = Path(require("/usr/lib/postgresql/*/bin/initdb")).parent
        self.page.text = self.page.text.replace("/usr/lib/postgresql/15/bin", str(programs))
        require("redis-server")
        require("/usr/sbin/haproxy")
        self.hosts = cluster(2, disk_mb=512)
        self.first = self.hosts[0]
        self.notes: list[str] = []
        self.doubled: set[str] = set()

    def follow(self, commands: str) -> None:
        commands = commands.replace("supervisorctl deploy", "supervisorctl deploy --soak 1")
        script = f'supervisorctl() {{ {CLIENT} -c {CONFIG_FILE} "$@"; }}\n{commands}'
        output = self.first.run("sh", "-ec", script, limit=180).checked(commands)
        if "warning" in output.lower():
            wrong(f"a recipe must work without a warning: {output}")

    def install(self) -> None:
        self.page.write_files(FOLDER, *(f"{app}/{file}" for app in APPS for file in ("supvisors.conf", "start")))
        self.page.write_files(FOLDER, "db-proxy/supvisors.conf", "db-proxy/haproxy.tmpl")
        self.follow(self.page.block_after("### Deploy the databases"))
        Path(FOLDER, "shop").mkdir()
        Path(FOLDER, "shop/supvisors.conf").write_text(SHOP)
        self.first.must("deploy shop --soak 0")
        threading.Thread(target=self.watch_servers, daemon=True).start()

    def watch_servers(self) -> None:
        while True:
            # A scan is no snapshot, so a second one must confirm it.
            self.doubled |= {name for name in APPS.values() if count_servers(name) > 1 and count_servers(name) > 1}
            time.sleep(0.1)

    def as_shop(self, host: Host, script: str) -> list[str]:
        """Returns the words that a script prints. Like an app, it tries again while a server is out of reach."""

        def attempt() -> Result | None:
            result = host.ctl(f"run shop --nodes {host} -- sh -ec {shlex.quote(script)}")
            return None if result.status else result

        return wait(attempt, f"{script} to succeed on {host}").text.split()

    def check(self, event: str) -> None:
        """Reads all notes through each host, and adds one there."""
        psql, redis = 'psql "$DATABASE_URL" -Atc', 'redis-cli -e --no-auth-warning -u "$REDIS_URL"'
        for host in self.hosts:
            for read in (f"{psql} 'SELECT note FROM notes'", f"{redis} smembers notes"):
                if sorted(found := self.as_shop(host, read)) != sorted(self.notes):
                    wrong(f"after {event}, {read} on {host} gives {found}, not {self.notes}")
            note = f"{event}-{host}"
            self.as_shop(host, f"{psql} \"INSERT INTO notes VALUES ('{note}') ON CONFLICT DO NOTHING\"")
            self.as_shop(host, f"{redis} sadd notes {note}")
            self.notes.append(note)
        if self.doubled:
            wrong(f"two servers of {self.doubled} ran during {event}")
        say(f"{event}: {len(self.notes)} rows and keys")

    def check_passwords(self) -> None:
        for host in self.hosts:
            row = host.run("psql", "postgresql://shop:guess@127.0.0.1:5441/shop", "-c", "SELECT 1").text
            key = host.run("redis-cli", "-p", "6391", "scard", "notes").text
            if "password authentication failed" not in row or "NOAUTH" not in key:
                wrong(f"without the password, {host} gets {row} and {key}")

    def change_passwords(self) -> None:
        """Sets new secrets as the page does. They apply from the next restart."""
        commands = self.page.block_after("### Deploy the databases")
        self.follow(commands[: commands.index("supervisorctl deploy")])

    def restart_with_client(self) -> None:
        """Restarts both servers during a long query, which must neither delay the stop nor make it a crash."""
        query = shlex.split("run postgres -- psql -c 'SELECT pg_sleep(1000)'")
        command = [CLIENT, "-s", f"unix://{self.first.disk}.run/supervisor.sock", *query]
        client = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        activity = "run postgres -- psql -Atc 'SELECT wait_event FROM pg_stat_activity'"
        wait(lambda: "PgSleep" in self.first.must(activity), "the long query")
        for app in APPS:
            self.first.must(f"restart {app}")
        if b"administrator command" not in (output := client.communicate()[0]):
            wrong(f"PostgreSQL has not ended the query in order: {output!r}")

    def data_node(self, app: str) -> str:
        node: str = re.findall(r"data on (n\d)", self.first.must(f"data {app}"))[0]
        return node

    def move(self, app: str) -> None:
        source = self.data_node(app)
        target = next(host for host in self.hosts if host.name != source)
        self.first.must(f"data move {app} {target}")
        if not any(command.startswith(APPS[app]) for command in target.processes().values()):
            wrong(f"{app} does not run on {target} after the move")


def main() -> None:
    databases = Databases()
    databases.install()
    host = databases.first
    databases.check("install")
    databases.check_passwords()

    for app in APPS:
        with open(f"{FOLDER}/{app}/start", "a") as script:
            script.write("# This is the second version.\n")
        host.must(f"deploy {app} --soak 1")
    databases.check("deploy")

    databases.change_passwords()
    databases.restart_with_client()
    databases.check("restart")

    for app in APPS:
        databases.move(app)
    databases.check("move")

    databases.follow(databases.page.block_after("### Back up the databases"))
    saved = list(databases.notes)
    if saved[-1] not in Path(FOLDER, "shop.sql").read_text():
        wrong("the dump lacks the last row")
    databases.check("backup")
    for app in APPS:
        host.must(f"data restore {app} {app}.tar.gz --yes")
    databases.notes = saved
    databases.check("restore")
    right("the rows and keys survive a deploy, a restart, a move and a restore")


if __name__ == "__main__":
    main()
