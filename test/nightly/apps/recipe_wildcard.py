"""Runs "A wildcard certificate" of docs/apps/recipes.md with lego, on a host without a route to the Internet.

Pebble is the authority, and checks the challenge at its own DNS server, which stands in for the reader's provider.
"""

import json
import shutil
import socket
import ssl
import subprocess
from pathlib import Path

import hosts
from example_apps import require
from hosts import CLIENT, FOLDER, Host, cluster, right, sh, wait, wrong
from network import inside
from recipe_page import Page

DNS = "127.0.0.1:8053"
PROVIDER = f"--dns exec --dns.resolvers {DNS} --server https://127.0.0.1:14000/dir"
# lego calls this script with "present" or "cleanup", the name of the record, and its value.
DNS_HOOK = r"""#!/bin/sh -e
[ "$DO_AUTH_TOKEN" = right ]
[ "$1" = present ] && action=set || action=clear
curl -sf -d "{\"host\": \"$2\", \"value\": \"$3\"}" http://127.0.0.1:8055/$action-txt
"""
SERVER = """import http.server, os
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), http.server.SimpleHTTPRequestHandler).serve_forever()
"""


def start_authority(host: Host) -> None:
    """Starts Pebble and its DNS server in the host's network, and saves the root of its certificates as root.pem."""
    sh(
        f"cd {FOLDER}; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble "
        "-addext subjectAltName=IP:127.0.0.1 -keyout pebble.key -out pebble.crt 2>/dev/null"
    )
    options = {
        "listenAddress": "127.0.0.1:14000",
        "managementListenAddress": "127.0.0.1:14001",
        "certificate": "pebble.crt",
        "privateKey": "pebble.key",
    }
    Path(FOLDER, "pebble.json").write_text(json.dumps({"pebble": options}))
    env = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0", "PEBBLE_WFE_NONCEREJECT": "0"}
    for command in (
        [require("pebble-challtestsrv"), "-dns01", DNS, "-management", "127.0.0.1:8055"],
        [require("pebble"), "-config", "pebble.json", "-dnsserver", DNS],
    ):
        with inside(host.machine.space):
            subprocess.Popen(command, cwd=FOLDER, env=env, stdout=subprocess.DEVNULL)
    fetch = "curl -s 127.0.0.1:8055 && curl -sf --cacert pebble.crt -o root.pem https://127.0.0.1:14001/roots/0"
    wait(lambda: host.run("sh", "-c", fetch).status == 0, "Pebble")


def visit(host: Host) -> bytes | None:
    """Requests the page of a customer, and returns the verified certificate."""
    with inside(host.machine.space):
        connection = socket.create_connection(("127.0.0.1", 443), 30)
    context = ssl.create_default_context(cafile=f"{FOLDER}/root.pem")
    with context.wrap_socket(connection, server_hostname="ann.example.com") as tls:
        certificate = tls.getpeercert(binary_form=True)
        tls.sendall(b"GET / HTTP/1.0\r\nHost: ann.example.com\r\n\r\n")
        if b" 200 " not in (line := tls.makefile("rb").readline()):
            wrong(f"the customer's page gives {line!r}")
        return certificate


def edit(name: str, old: str, new: str) -> None:
    file = Path(FOLDER, name)
    if old not in file.read_text():
        wrong(f"{name} lacks {old}")
    file.write_text(file.read_text().replace(old, new))


def main() -> None:
    usage = subprocess.check_output([require("lego"), "run", "--help"], text=True)
    no_propagation_check = "--dns.propagation.wait 1s" if "--dns.propagation.wait" in usage else "--dns.disable-cp"
    page = Page("apps/recipes.md", "A wildcard certificate")
    hosts.CONFIG += "[ingress]\nacme=none\n"
    sh("mount -n -t tmpfs -o mode=755 tmpfs /usr/local/sbin")
    shutil.copy(CLIENT, "/usr/local/sbin/supervisorctl")
    (host,) = cluster(1)
    start_authority(host)

    Path(FOLDER, "shop").mkdir()
    Path(FOLDER, "shop/app.py").write_text(SERVER)
    shop, with_wildcard = Path(FOLDER, "shop/supvisors.conf"), page.block_after("### Add the wildcard")
    shop.write_text(with_wildcard.replace(", *.example.com", ""))
    host.roll_out("deploy shop --soak 0")

    page.write_files(FOLDER, "shop-cert/supvisors.conf", "shop-cert/renew")
    edit("shop-cert/renew", "--dns digitalocean", f"{PROVIDER} {no_propagation_check}")
    hook = Path(FOLDER, "dns-hook")
    hook.write_text(DNS_HOOK)
    hook.chmod(0o755)
    host.must("secret set shop-cert EXEC_PATH", str(hook))
    host.must("secret set shop-cert LEGO_CA_CERTIFICATES", f"{FOLDER}/pebble.crt")
    client = f'supervisorctl() {{ command supervisorctl -c {hosts.CONFIG_FILE} "$@"; }}\n'
    commands = page.block_after("### Get the first certificate")
    host.run("sh", "-ec", client + commands, stdin="right", limit=300).checked("the first certificate")
    shop.write_text(with_wildcard)
    host.roll_out("deploy shop --soak 1")
    first = visit(host)
    host.must("run shop-cert -- sh -e renew")
    if visit(host) != first:
        wrong("a certificate was renewed before it was due")

    host.must("secret set shop-cert DO_AUTH_TOKEN", "revoked")
    edit("shop-cert/renew", "days 30", "days 9999")
    host.roll_out("deploy shop-cert --soak 0")
    host.ctl("start shop-cert:renew")
    wait(lambda: "shop-cert:renew" in host.ctl("doctor").text, "doctor to report the failed job")
    if visit(host) != first:
        wrong("a failed renewal has changed the certificate")

    host.must("secret set shop-cert DO_AUTH_TOKEN", "right")
    edit("shop-cert/supvisors.conf", "47 4 * * *", "@every 10s")
    host.roll_out("deploy shop-cert --soak 0")
    wait(lambda: visit(host) != first, "the scheduled renewal")
    wait(lambda: "shop-cert:renew" not in host.ctl("doctor").text, "the end of the problem")
    right("the job gets a wildcard certificate, reports a failure, and renews it under requests")


if __name__ == "__main__":
    main()
