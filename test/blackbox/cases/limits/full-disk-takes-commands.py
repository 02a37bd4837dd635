#!/usr/bin/env python3
# One disk is full. Commands take effect, succeed, and name that node. They fail if no node can store them.
# needs: root ip unshare setpriv
# weight: 3
from pathlib import Path

from hosts import Host, cluster, right, wait, wrong
from probes import app, live, picture, runs


def change(host: Host, line: str, stdin: str = "") -> None:
    text = host.must(line, stdin)
    if "warning: n2 applies the change, but cannot store it" not in text or "no space left" not in text:
        wrong(f"{line} does not name the full node: {text}")


a, b, c = cluster()
a.must(app("v1"))
b.fill()
for host in (a, b):
    change(host, "secret set shop PASSWORD", f"from-{host}")
    change(host, "restart shop")
    if [probe.env.get("PASSWORD") for probe in live()] != [f"from-{host}"] * 3:
        wrong(f"not all of {picture()} have the new secret")
change(a, "scale shop:web=2")
if not runs("web", 2):
    wrong(f"scale has left {picture()}")
change(b, "stop shop")
if live():
    wrong(f"stop has left {picture()}")

a.fill()
c.fill()
status, text = a.ctl("scale shop:web=1")
if status != 1 or "may not survive a restart" not in text:
    wrong(f"scale with three full disks ends with {status}: {text}")
for host in (a, b, c):
    host.free()
wait(lambda: "cannot store" not in a.ctl("scale shop:web=1").text, "the nodes to store the settings")
if not any(b"stopped" in path.read_bytes() for path in Path(b.state).rglob("replicas.json")):
    wrong("n2 has not stored the stop")
right("one full disk fails no command")
