"""Checks that an app of examples/apps loses no request in deploys, a rollback, a restart and an upgrade in place.

Its caches and logs must cause no warning, and leave nothing in unshared/.
The arguments are the name of the app and the number of hosts, each of which gets one replica.
"""

import http.client
import secrets
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import NoReturn

from example_apps import APPS, App, ingresses
from hosts import Host, need, right, say, wait, whole, wrong
from network import inside

REQUESTS = (("GET", "/version"), ("POST", "/echo"), ("POST", "/slow"))
REQUESTS_PER_CONNECTION = 10


class Visitor(threading.Thread):
    """Sends one kind of request to one host, on both new and reused connections. It never retries a request."""

    def __init__(self, app: App, host: Host, method: str, path: str, pause: float) -> None:
        super().__init__(daemon=True)
        self.app, self.host, self.method, self.path, self.pause = app, host, method, path, pause
        self.done = threading.Event()
        self.count = 0  # the number of requests that have ended
        self.losses: list[str] = []

    def run(self) -> None:
        connection = self.app.connection(self.host)
        with inside(self.app.outside.machine.space):
            while not self.done.wait(self.pause):
                if problem := self.request(connection):
                    self.losses.append(f"{self.method} {self.path} at {self.host}: {problem}")
                    say(f"lost {self.losses[-1]}")
                self.count += 1
                if problem or self.count % REQUESTS_PER_CONNECTION == 0:
                    connection.close()  # The next request connects again.
        connection.close()

    def request(self, connection: http.client.HTTPConnection) -> str:
        """Sends one request, and returns what was wrong with its response, if anything."""
        body = secrets.token_hex() if self.method == "POST" else None
        try:
            connection.request(self.method, self.path, body)
            response = connection.getresponse()
            text = response.read().decode(errors="replace").strip()
        except (OSError, http.client.HTTPException) as error:
            return repr(error)
        is_expected = text == body if self.path == "/echo" else text in self.app.good_versions
        return "" if response.status == 200 and is_expected else f"status {response.status}, {text[:200]!r}"


def is_empty(folder: Path) -> bool:
    return not any(folder.glob("*"))


class Trial:
    def __init__(self, name: str, count: int) -> None:
        self.app = APPS[name](Host(9, disk_mb=128))
        self.app.spread(count)
        self.hosts = self.app.form_cluster(count)
        self.visitors = [
            Visitor(self.app, host, method, path, pause=0.1 * count) for host in self.hosts for method, path in REQUESTS
        ]

    def check_losses(self, step: str) -> None:
        if losses := [loss for visitor in self.visitors for loss in visitor.losses]:
            for host in self.hosts:
                print(f"The log of {host} ends with:", *host.log().splitlines()[-40:], sep="\n")
            wrong(f"{len(losses)} requests were lost by the end of {step}, such as {losses[0]}")

    @contextmanager
    def step(self, name: str, version: str) -> Iterator[None]:
        """Checks that each visitor gets a response during or after the step, and that the version then serves."""
        counts = {visitor: visitor.count for visitor in self.visitors}
        yield
        for host in self.hosts:
            if (found := self.app.request(host, "/version")) != version:
                wrong(f"{host} serves {found} after {name}, want {version}")
        wait(lambda: all(visitor.count > count for visitor, count in counts.items()), f"responses after {name}")
        self.check_losses(name)
        say(f"{self.app.name} serves {version} after {name}")

    def check_pruning(self) -> None:
        """Checks that the removal of all versions keeps nothing, because an example writes only caches and logs."""
        self.hosts[0].must(f"undeploy {self.app.name} --yes")
        for host in self.hosts:
            path = Path(host.disk, "srv", self.app.name)
            need(path.is_dir(), f"{host} has no folder {path}")
            wait(partial(is_empty, path / "releases"), f"the removal of the versions on {host}")
            if kept := sorted(str(file.relative_to(path)) for file in path.glob("unshared/**/*")):
                wrong(f"{host} has kept files as the app's data: {kept[:10]}")

    def upgrade(self, host: Host) -> None:
        old = need(ingresses(host), f"{host} has no ingress")
        host.must("upgrade")
        wait(lambda: not old & ingresses(host), f"the end of the old ingress of {host}")
        need(whole(*self.hosts), f"the cluster does not return after the upgrade of {host}")

    def play(self, deploys: int = 10) -> NoReturn:
        app, entry = self.app, self.hosts[0]
        app.deploy(entry, "v0")
        wait(lambda: sorted(app.replica_nodes(entry)) == [host.name for host in self.hosts], "a replica on each host")
        for visitor in self.visitors:
            visitor.start()

        for number in range(1, deploys + 1):
            host, version = self.hosts[number % len(self.hosts)], f"v{number}"
            if number == deploys // 2:
                with self.step("the deploy that cannot start", app.good_versions[-1]):
                    app.deploy_broken(host, version)
            else:
                with self.step(f"deploy {number}", version):
                    app.deploy(host, version)
        previous = app.good_versions[-2]
        with self.step("the rollback", previous):
            entry.must(f"rollback {app.name}")
        with self.step("the restart", previous):
            entry.must(f"restart {app.name}")
        for host in self.hosts:
            with self.step(f"the upgrade of {host}", previous):
                self.upgrade(host)

        for visitor in self.visitors:
            visitor.done.set()
        for visitor in self.visitors:
            visitor.join()
        self.check_losses("the last requests")
        self.check_pruning()
        counts = (f"{sum(v.count for v in self.visitors if v.path == path)} {path}" for _, path in REQUESTS)
        right(f"{app.name} on {self.hosts} lost none of its requests: {', '.join(counts)}")


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1] not in APPS or sys.argv[2] not in ("1", "3"):
        sys.exit(f"usage: {sys.argv[0]} {'|'.join(APPS)} 1|3")
    Trial(sys.argv[1], int(sys.argv[2])).play()
