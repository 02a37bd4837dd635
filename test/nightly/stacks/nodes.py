"""Runs a cluster of two nodes for one project, so that its drain moves no other project."""

import os
import pwd
import random
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

CONFIG = """[unix_http_server]
file=%(here)s/daemon.sock
[inet_http_server]
port=127.0.0.1:{node.cluster_port}
username=ops
password={secret}
[supervisord]
identifier={node.name}
logfile=%(here)s/daemon.log
pidfile=%(here)s/daemon.pid
childlogdir=%(here)s
fleet=true
[rpcinterface:supvisors]
supvisors_list={members}
synchro_options=LIST
cluster_secret={secret}
[ingress]
http=127.0.0.1:{node.http_port}
https=127.0.0.1:{node.https_port}
acme=none
"""

# The kernel gives these ports to no other socket. That matters because the ingress closes its own while it has no domain.
UNUSED_PORTS = random.sample(range(30000, 32000), 2000)


def take_free_port() -> int:
    while True:
        port = UNUSED_PORTS.pop()
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port


class Node:
    def __init__(self, folder: Path) -> None:
        self.name, self.folder = folder.name, folder
        self.url = f"unix://{folder}/daemon.sock"
        self.cluster_port, self.http_port, self.https_port = take_free_port(), take_free_port(), take_free_port()

    def is_operating(self) -> bool:
        return b"OPERATION" in subprocess.run(["supervisorctl", "-s", self.url, "sstate"], capture_output=True).stdout


def make_environment() -> dict[str, str]:
    """Returns variables with which the daemon makes a HOME for each app, and the tools keep their files there.

    The daemon would prefer the real home of an account that has one, so such an account keeps the temporary HOME.
    """
    variables = {name: value for name, value in os.environ.items() if name != "npm_config_cache"}
    home = pwd.getpwuid(os.getuid()).pw_dir
    return variables if os.access(home, os.W_OK) else variables | {"HOME": home}


@contextmanager
def run_cluster(folder: Path) -> Iterator[list[Node]]:
    nodes = [Node(folder / name) for name in ("n1", "n2")]
    members = ",".join(f"<{node.name}>127.0.0.1:{node.cluster_port}" for node in nodes)
    secret = os.urandom(16).hex()
    with ExitStack() as cleanup:
        daemons = []
        for node in nodes:
            node.folder.mkdir(parents=True)
            file = node.folder / "daemon.conf"
            file.write_text(CONFIG.format(node=node, members=members, secret=secret))
            daemon = subprocess.Popen(["supvisors", "-n", "-s", "-c", file], env=make_environment())
            daemons.append(cleanup.enter_context(daemon))
            cleanup.callback(daemon.terminate)
        deadline = time.monotonic() + 120
        while not all(node.is_operating() for node in nodes):
            assert all(daemon.poll() is None for daemon in daemons), "a daemon does not start"
            assert time.monotonic() < deadline, "the cluster does not form"
            time.sleep(0.3)
        yield nodes
