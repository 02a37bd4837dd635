"""An app with a domain for the hosts of hosts.py, its visitors, and the cut of a single link."""

import http.client
import os
import re
from collections.abc import Iterable
from pathlib import Path

import hosts
from hosts import FOLDER, Host, wrong
from network import inside
from probes import app
from waiting import SLOW

hosts.CONFIG += "[ingress]\nacme=none\n"

UP = "/.well-known/supvisors/up"

# The server responds with "CODE HOST", and with status 500 while the flag sick-PID is set. It does not listen while the
# flag slow-HOST is set.
SERVER = """
import os, socket, time
HOST = os.environ["PROBE_HOST"]
open(f"{FLAGS}/site-{os.getpid()}", "w").write(HOST)
while os.path.exists(f"{FLAGS}/slow-{HOST}"):
    time.sleep(0.2)
server = socket.create_server(("127.0.0.1", int(os.environ["PORT"])))
while True:
    with server.accept()[0] as connection:
        status = 500 if os.path.exists(f"{FLAGS}/sick-{os.getpid()}") else 200
        try:
            connection.settimeout(2)
            connection.recv(65536)
            connection.sendall(f"HTTP/1.0 {status} X\\r\\n\\r\\n{CODE} {HOST}".encode())
        except OSError:
            pass
"""


def site(code: str, lines: str = "", domain: str = "shop.test", name: str = "shop") -> str:
    """Writes a version whose program web has the domain and further lines, and returns the command that deploys it."""
    command = app(code, f"[program:web]\ncommand=./site\ndomain=http://{domain}\n{lines}\n", name=name)
    script = Path(FOLDER, code, "site")
    script.write_text(f"#!/usr/bin/python3 -SI\nFLAGS, CODE = '{FOLDER}/flags', '{code}'{SERVER}")
    script.chmod(0o755)
    return command


def sites() -> dict[int, str]:
    """Returns the name of the host of each running server, by its pid."""
    notes = {int(path.name.removeprefix("site-")): path for path in Path(FOLDER, "flags").glob("site-*")}
    return {pid: path.read_text() for pid, path in notes.items() if os.path.exists(f"/proc/{pid}")}


def visit(host: Host, path: str = "/", domain: str = "shop.test", seconds: float = 4) -> str:
    """Returns "STATUS BODY" of a request to port 80 of a host, or "000" if no response arrives in time."""
    connection = http.client.HTTPConnection("127.0.0.1", timeout=seconds * SLOW)
    try:
        with inside(host.machine.space):
            connection.connect()
        connection.request("GET", path, headers={"Host": domain})
        response = connection.getresponse()
        return f"{response.status} {response.read().decode()}".strip()
    except (OSError, http.client.HTTPException):
        return "000"
    finally:
        connection.close()


def named(candidates: Iterable[Host], name: str) -> Host:
    return next(host for host in candidates if host.name == name)


def master(candidates: list[Host]) -> Host:
    """Returns the Master, as the first of the hosts sees it."""
    found = re.search(r"n\d", candidates[0].must("master"))
    return named(candidates, found[0]) if found else wrong("the cluster has no Master")


def cut_link(a: Host, b: Host) -> None:
    """Makes two hosts lose each other, while both still reach the rest. switch.heal undoes it."""
    a.machine.silence(b.machine)
    b.machine.silence(a.machine)
