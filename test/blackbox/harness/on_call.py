"""What a person on call sees of a cluster of hosts.py: its alerts, and every view of its problems."""

import contextlib
import http.client
import http.server
import json
import re
import socketserver
import ssl
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from hosts import CLIENT, SUBNET, Host, need, switch, whole
from network import inside
from waiting import PATIENCE, SLOW

# The webhooks and the browser are on this machine.
LAPTOP = switch.add("laptop", f"{SUBNET}.100")

# The results of these checks depend on the machine that runs the test.
MACHINE_CHECKS = ("kernel", "memory")

# With the defaults, a busy machine would cause incidents of its own.
TIMEOUTS = "node_timeout=20\nownership_lease=20\n"


class Site:
    """Hosts that form a cluster, serve DNS, and send their alerts to one webhook."""

    def __init__(self, *numbers: int, disk_mb: int = 48) -> None:
        self.hosts = [Host(number, disk_mb) for number in numbers]
        self.alerts: list[dict[str, Any]] = []  # the member "problem" of each event
        self.token = ""
        url = serve_webhook(lambda message: self.alerts.extend(event["problem"] for event in message["events"]))
        for host in self.hosts:
            sections = f"[notify:ops]\nurl={url}\ngather=2\n[dns_server]\n"
            Path(host.disk, "lib/etc/conf.d/site.conf").write_text(sections)

    def form(self, timeouts: str = TIMEOUTS) -> None:
        form_cluster(self.hosts, timeouts)
        self.token = self.create_token("on-call")

    def create_token(self, arguments: str) -> str:
        output = self.hosts[0].must(f"token create {arguments} --role read")
        return str(re.findall(r"\bsv[a-z]?_\S+", output)[0])

    def find_master(self) -> Host:
        output = self.hosts[0].must("master")
        return next(host for host in self.hosts if host.name in output or host.machine.address in output)


def form_cluster(hosts: list[Host], timeouts: str) -> None:
    """Boots hosts, and forms a cluster with `cluster init` and `join`. All nodes get the options in timeouts."""
    founder = hosts[0]
    for host in hosts:
        command = "cluster init" if host is founder else f"join {founder.token()}"
        host.tool(f"{command} --yes").checked(f"{command} on {host}")
        with open(f"{host.disk}/lib/etc/conf.d/supvisors-cluster.conf", "a") as conf:
            conf.write(timeouts)
        host.boot()
    need(whole(*hosts), "the cluster does not form")


def serve_webhook(receive: Callable[[dict[str, Any]], None]) -> str:
    """Starts a server that passes each message to receive, and returns its URL."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            receive(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response_only(204)
            self.end_headers()

    with inside(LAPTOP.space):
        server = socketserver.ThreadingTCPServer((LAPTOP.address, 0), Handler)
    server.daemon_threads = True  # A host that is cut off during a request must not block the others, or the exit.
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://{LAPTOP.address}:{server.server_address[1]}/"


@contextlib.contextmanager
def open_response(host: Host, path: str, token: str) -> Iterator[http.client.HTTPResponse]:
    """Yields a successful response from the host's port."""
    context = ssl.create_default_context(cafile=next(Path(host.state).rglob("ca.crt")))
    connection = http.client.HTTPSConnection(host.name, 9001, timeout=PATIENCE * SLOW, context=context)
    with inside(LAPTOP.space), contextlib.closing(connection):
        connection.request("GET", path, headers={"Authorization": f"Bearer {token}"})
        response = connection.getresponse()
        assert response.status == 200, f"{path} on {host} has the status {response.status}: {response.read().decode()}"
        yield response


def get(host: Host, path: str, token: str) -> str:
    """Returns the body of a response from the host's port."""
    with open_response(host, path, token) as response:
        return response.read().decode()


def doctor(host: Host) -> list[dict[str, Any]]:
    """Returns the problems that the command doctor lists."""
    output = host.ctl("doctor -o json", quiet=True).text
    assert output.startswith("["), f"doctor on {host} prints {output}"
    return list(json.JSONDecoder().raw_decode(output)[0])


def dashboard(host: Host, token: str) -> list[dict[str, Any]]:
    """Returns the problems from which the overview is drawn."""
    problems = json.loads(get(host, "/ui/api/snapshot", token))["problems"]
    assert problems["known"], f"the dashboard of {host} has no list"
    return list(problems["items"])


def metric(host: Host, token: str) -> list[dict[str, str]]:
    """Returns the labels of supvisors_problems_open, once for each problem that it counts."""
    series = re.findall(r"^supvisors_problems_open\{(.*)\} (\d+)$", get(host, "/metrics", token), re.MULTILINE)
    return [dict(re.findall(r'(\w+)="(.*?)"', labels)) for labels, count in series for _ in range(int(count))]


def assistant(host: Host, tool: str) -> str:
    """Returns the text that an assistant gets from a tool of `supervisorctl mcp`."""
    meta = {"io.modelcontextprotocol/protocolVersion": "2026-07-28", "io.modelcontextprotocol/clientCapabilities": {}}
    call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": tool, "arguments": {}, "_meta": meta}}
    command = [CLIENT, "-s", f"unix://{host.disk}.run/supervisor.sock", "mcp"]
    with subprocess.Popen(command, env=host.env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as server:
        assert server.stdout
        print(json.dumps(call), file=server.stdin, flush=True)
        return str(json.loads(server.stdout.readline())["result"]["content"][0]["text"])
