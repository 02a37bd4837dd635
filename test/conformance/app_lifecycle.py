"""Takes an app of examples/apps from its first deploy to undeploy, on three hosts. Its name is the only argument."""

import base64
import os
import sys
from contextlib import closing, suppress
from pathlib import Path
from typing import NoReturn

from example_apps import APPS, FAULT, App, receive
from hosts import EXIT_TIMED_OUT, Host, cluster, need, right, say, wait, whole, wrong


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        wrong(f"{what}: got {found!r}, want {wanted!r}")


def read_greeting(app: App, endpoint: str) -> str:
    """Returns the first message of the app's WebSocket."""
    headers = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": base64.b64encode(os.urandom(16)).decode(),
    }
    with closing(app.send(endpoint, "/ws", headers=headers)) as connection:
        response = connection.getresponse()
        expect("the status of /ws", response.status, 101)
        _, length = response.fp.read(2)  # This is the whole header of a frame with less than 126 bytes.
        return response.fp.read(length).decode().strip()


class Lifecycle:
    def __init__(self, name: str) -> None:
        self.app = APPS[name](Host(9, disk_mb=128))
        self.hosts = cluster(disk_mb=128)
        self.entry = self.hosts[0]  # the host that takes the commands
        self.notes: list[str] = []  # the lines that the app must have stored

    def wait_for_endpoints(self, hosts: list[Host], count: int) -> list[str]:
        """Waits until the service has count endpoints, all of them on these hosts."""
        addresses = {address for host in hosts for address in (host.name, host.machine.address)}
        found: list[str] = []

        def is_complete() -> bool:
            found[:] = self.app.endpoints(hosts[0])
            return len(found) == count and all(endpoint.split(":")[0] in addresses for endpoint in found)

        wait(is_complete, f"{count} endpoints on {hosts}")
        return found

    def check(self, step: str, version: str, lost: Host | None = None) -> None:
        """Checks that every replica serves the version, and that no process of another version is left."""
        app = self.app
        hosts = [host for host in self.hosts if host is not lost]
        endpoints = self.wait_for_endpoints(hosts, app.survivors if lost else app.replicas)
        for endpoint in endpoints:
            expect(f"/version of {endpoint} after {step}", app.request(endpoint, "/version"), version)
            expect(f"/echo of {endpoint} after {step}", app.request(endpoint, "/echo", step), step)
            if app.has_websocket:
                expect(f"/ws of {endpoint} after {step}", read_greeting(app, endpoint), version)
        expect(
            f"the versions of the processes after {step}", self.running_versions(), {version} if endpoints else set()
        )
        if app.has_notes and endpoints:
            app.request(endpoints[0], "/notes", step)
            self.notes.append(f"{version} {step}")
            wait(lambda: step in app.request(endpoints[-1], "/notes"), f"the note after {step}")
            expect(f"/notes after {step}", app.request(endpoints[-1], "/notes").splitlines(), self.notes)
        say(f"{app.name} serves {version} at {endpoints} after {step}")

    def running_versions(self) -> set[str]:
        """Returns the versions whose folder is the working directory of a process."""
        versions = set()
        for host in self.hosts:
            for pid in host.processes():
                with suppress(FileNotFoundError, ProcessLookupError):
                    versions.add(Path(f"/proc/{pid}/cwd/VERSION").read_text().strip())
        return versions

    def deploy(self, version: str) -> None:
        output = self.entry.must(f"deploy {self.app.make_version(version)} --soak 1")
        if "warning" in output.lower() or "SIGKILL" in output:
            wrong(f"an example must deploy without a warning: {output}")

    def deploy_broken(self) -> None:
        # PHP's servers keep running, so its deploy fails only after the whole ready_timeout.
        result = self.entry.ctl(f"deploy {self.app.make_version('v3', broken=True)} --soak 1", limit=150)
        need(result.status != EXIT_TIMED_OUT, f"the bad deploy did not end: {result.text}")
        if result.status != 1 or FAULT not in result.text:
            wrong(f"the bad deploy must fail and show the cause, but ended with {result.status}: {result.text}")

    def cut_power(self, version: str) -> None:
        """Cuts the power of a host that serves the app and then of the others, and boots them all."""
        address = self.app.endpoints(self.entry)[0].split(":")[0]
        lost = next(host for host in self.hosts if address in (host.name, host.machine.address))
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
        endpoint = self.app.endpoints(self.entry)[0]
        slow = self.app.send(endpoint, "/slow", "")
        self.app.request(endpoint, "/version")  # The server has now accepted the earlier connection too.
        self.entry.must(f"undeploy {self.app.name} --yes")
        for host in self.hosts:
            expect(f"the processes on {host} after undeploy", host.processes(), {})
        expect("/slow during undeploy", receive(slow), version)

    def play(self) -> NoReturn:
        for name, value in self.app.secrets.items():
            self.entry.must(f"secret set {self.app.name} {name}", value)
        self.deploy("v1")
        self.check("the first deploy", "v1")
        self.deploy("v2")
        self.check("the second deploy", "v2")
        self.deploy_broken()
        self.check("the bad deploy", "v2")
        self.entry.must(f"rollback {self.app.name}")
        self.check("the rollback", "v1")
        self.cut_power("v1")
        self.undeploy("v1")
        right(f"{self.app.name} served the right version after each step, and left no process")


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in APPS:
        sys.exit(f"usage: {sys.argv[0]} {'|'.join(APPS)}")
    Lifecycle(sys.argv[1]).play()
