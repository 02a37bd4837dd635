"""Takes an app of examples/apps from its first deploy to undeploy, on three hosts. Its name is the only argument."""

import base64
import os
import re
import sys
from contextlib import closing, suppress
from pathlib import Path
from typing import NoReturn

from example_apps import APPS, App, ingresses, receive
from hosts import Host, need, right, say, wait, whole, wrong


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        wrong(f"{what}: got {found!r}, want {wanted!r}")


def read_greeting(app: App, host: Host) -> str:
    """Returns the first message of the app's WebSocket."""
    headers = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": base64.b64encode(os.urandom(16)).decode(),
    }
    with closing(app.send(host, "/ws", headers=headers)) as connection:
        response = connection.getresponse()
        expect("the status of /ws", response.status, 101)
        _, length = response.fp.read(2)  # This is the whole header of a frame with less than 126 bytes.
        return response.fp.read(length).decode().strip()


class Lifecycle:
    def __init__(self, name: str) -> None:
        self.app = APPS[name](Host(9, disk_mb=128))
        self.hosts = self.app.form_cluster(3)
        self.entry = self.hosts[0]  # the host that takes the commands
        self.notes: list[str] = []  # the lines that the app must have stored

    def wait_for_replicas(self, hosts: list[Host], count: int) -> list[Host]:
        """Waits until each of the hosts sees count web servers among them. It returns the hosts that have one."""
        names = {host.name for host in hosts}
        found: list[str] = []

        def is_complete(host: Host) -> bool:
            found[:] = self.app.replica_nodes(host)
            return len(found) == count and names.issuperset(found)

        wait(lambda: all(map(is_complete, hosts)), f"{count} web servers on {hosts}")
        return [host for host in hosts if host.name in found]

    def check(self, step: str, version: str, lost: Host | None = None) -> None:
        """Checks that the domain serves the version, and that no process of another version is left."""
        app = self.app
        hosts = [host for host in self.hosts if host is not lost]
        servers = self.wait_for_replicas(hosts, app.survivors if lost else app.replicas)
        for host in servers:
            expect(f"/version of {host} after {step}", app.request(host, "/version"), version)
            expect(f"/echo of {host} after {step}", app.request(host, "/echo", step), step)
            if app.has_websocket:
                expect(f"/ws of {host} after {step}", read_greeting(app, host), version)
        expect(f"the versions of the processes after {step}", self.running_versions(), {version} if servers else set())
        if app.has_notes and servers:
            app.request(servers[0], "/notes", step)
            self.notes.append(f"{version} {step}")
            wait(lambda: step in app.request(servers[-1], "/notes"), f"the note after {step}")
            expect(f"/notes after {step}", app.request(servers[-1], "/notes").splitlines(), self.notes)
        say(f"{app.name} serves {version} at {servers} after {step}")

    def running_versions(self) -> set[str]:
        """Returns the versions whose folder a process has as its working directory, or in its command, as php-fpm has."""
        versions = set()
        for host in self.hosts:
            for pid, command in host.processes().items():
                named = [f"{host.disk}{folder}" for folder in re.findall(r"/srv/\w+/releases/\d+", command)]
                for folder in f"/proc/{pid}/cwd", *named:
                    with suppress(FileNotFoundError, ProcessLookupError):
                        versions.add(Path(folder, "VERSION").read_text().strip())
        return versions

    def cut_power(self, version: str) -> None:
        """Cuts the power of a host that serves the app and then of the others, and boots them all."""
        lost = self.wait_for_replicas(self.hosts, self.app.replicas)[0]
        lost.off()
        self.check("the power cut of one host", version, lost)
        for host in self.hosts:
            if host is not lost:
                host.off()
        for host in self.hosts:
            host.boot()
        need(whole(*self.hosts), "the cluster does not return")
        self.check("the power cut of all hosts", version)

    def undeploy(self, version: str) -> None:
        """Removes the app while a slow request is open, which must still get its response."""
        server = self.wait_for_replicas(self.hosts, self.app.replicas)[0]
        slow = self.app.send(server, "/slow", "")
        self.app.request(server, "/version")  # The ingress has now passed the earlier request on too.
        self.entry.must(f"undeploy {self.app.name} --yes")
        for host in self.hosts:
            ending = ingresses(host)
            left = [command for pid, command in host.processes().items() if command and pid not in ending]
            expect(f"the processes on {host} after undeploy", left, [])
        expect("/slow during undeploy", receive(slow), version)
        wait(lambda: not any(host.processes() for host in self.hosts), "the end of the ingresses")

    def play(self) -> NoReturn:
        self.app.deploy(self.entry, "v1")
        self.check("the first deploy", "v1")
        self.app.deploy(self.entry, "v2")
        self.check("the second deploy", "v2")
        self.app.deploy_broken(self.entry, "v3")
        self.check("the bad deploy", "v2")
        self.entry.roll_out(f"rollback {self.app.name} 1")
        self.check("the rollback", "v1")
        self.cut_power("v1")
        self.undeploy("v1")
        right(f"{self.app.name} served the right version after each step, and left no process")


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in APPS:
        sys.exit(f"usage: {sys.argv[0]} {'|'.join(APPS)}")
    Lifecycle(sys.argv[1]).play()
