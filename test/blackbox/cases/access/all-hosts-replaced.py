#!/usr/bin/env python3
# All hosts are replaced one by one, with certificates that last a minute. The app must serve throughout.
# needs: root ip unshare setpriv
# weight: 7
import contextlib
import socket
import threading
from functools import partial
from pathlib import Path

from hosts import FOLDER, Host, need, right, wait, whole, wrong
from probes import app

# Each replica serves at a Unix socket, which this script reaches from outside the hosts' networks.
SERVER = f"""
import os, socket
server = socket.create_server("{FOLDER}/flags/%d.sock" % os.getpid(), family=socket.AF_UNIX)
print("ready", flush=True)
while True:
    with server.accept()[0] as client:
        client.sendall(b"ok")
"""
WEB = f"[program:web]\ncommand=python3 {FOLDER}/server.py\nreplicas=3\nready_check=log:ready\n"


def serves() -> bool:
    for path in Path(FOLDER, "flags").glob("*.sock"):
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as client:
            client.connect(str(path))
            if client.recv(2) == b"ok":
                return True
    return False


def visit() -> None:
    """Sends requests until one fails, or the case is over."""
    while serves() and not finished.wait(0.05):
        pass


def certificate(host: Host) -> bytes:
    return Path(host.state, "node.crt").read_bytes()


def is_renewed(host: Host, before: bytes) -> bool:
    return certificate(host) != before


def add_host(number: int) -> None:
    new = Host(number).boot()
    new.join(hosts[-1].token()).checked(f"join on {new}")
    hosts.append(new)
    need(whole(*hosts), f"{new} does not join")


hosts = [Host(1).boot()]
hosts[0].tool("cluster init --lifetime 1m --yes --restart").checked("cluster init")
add_host(2)
add_host(3)
Path(FOLDER, "server.py").write_text(SERVER)
hosts[0].must(app("v1", WEB))
finished = threading.Event()
visitor = threading.Thread(target=visit, daemon=True)
visitor.start()

for number in 4, 5, 6:
    add_host(number)
    old = hosts.pop(0)
    said = (old if number == 5 else hosts[-1]).must(f"remove-node {old}")
    if "rotate-authority" in said or "keeps" in said:
        wrong(f"remove-node {old} says: {said}")
    if said.count(f"logins that know only {old}") != 1:
        wrong(f"remove-node {old} does not mention the logins once: {said}")
    if Path(old.state, "ca.key").exists():
        wrong(f"{old} keeps the key of the authority")
    old.off()

for host, before in [(host, certificate(host)) for host in hosts]:
    wait(partial(is_renewed, host, before), f"a renewal on {host}", 100)
need(whole(*hosts), "the new hosts do not stay together")
wait(lambda: '"expiry"' not in hosts[-1].ctl("doctor -o json").text, "a list without an expiry")
if not visitor.is_alive():
    wrong("the app has not answered a request")
finished.set()
right("three new hosts renew their certificates, and the app has answered every request")
