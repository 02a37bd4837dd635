#!/usr/bin/env -S python3 -B
"""The procedures of docs/cluster/access.md restart no program, and keep the laptop that runs them logged in."""

import re
from pathlib import Path

from hosts import CLIENT, Host, cluster, need, right, wait, whole, wrong
from probes import app, live, picture

MANUAL = (Path(__file__).resolve().parents[4] / "docs/cluster/access.md").read_text()

a, second, b, c, d = cluster(5)
laptop = Host(9)


def remote(line: str) -> str:
    return laptop.run(CLIENT, *line.split()).checked(line)


def play(heading: str, lost: Host) -> str:
    """Runs the commands under a heading of the manual on the laptop, and returns their output."""
    block = MANUAL.split(f"## {heading}\n")[1].split("```")[1].replace("host2", second.name).replace("host1", lost.name)
    return "".join(remote(line) for line in re.findall(r"^supervisorctl (.*)", block, re.MULTILINE))


def is_holder(host: Host) -> bool:
    return Path(host.state, "ca.key").exists()


def key_of(host: Host) -> str:
    return Path(host.state, "ca.key").read_text()


for name in ("other", "ann"):
    login = re.findall(r"svc_\S+", b.must(f"token create {name} --role admin --login"))[0]
    remote(f"login {login} --name {name}")

wait(lambda: is_holder(second), "the key on the second host")
a.shutdown()
second.shutdown()
need(whole(b, c, d), "the others do not continue without n1 and n2")
if "n1 is absent" not in (text := b.ctl("rotate-authority").text):
    wrong(f"with an absent member: {text}")
text = play("A lost key", a)
if "other" not in text or "svj_" not in text or not is_holder(b):
    wrong(f"after the loss of both holders: {text}")
if "rotate-authority" not in (text := laptop.run(CLIENT, "--context", "other", "status").text):
    wrong(f"a login of the old authority: {text}")

b.must(app("v1", "[program:web]\ncommand=./probe\nreplicas=all\n[program:only]\ncommand=./probe\nexclusive=true\n"))
wait(lambda: len(live()) == 4, "the programs")
before = live()
c.must("backup before.tgz")
d.fill()
if "unfinished" not in (text := laptop.run(CLIENT, "rotate-authority").text):
    wrong(f"with a full disk: {text}")
wait(lambda: "authority is unfinished" in c.ctl("doctor").text, "doctor to report the rotation")
d.free()
remote("rotate-authority")
wait(lambda: "rotate_authority" in b.must("history"), "the rotation in the history")
need(whole(b, c, d), "the cluster does not survive a rotation")
if live() != before:
    wrong(f"the rotation has changed the programs: {picture()}")

c.shutdown()
c.tool("restore before.tgz").checked("restore")
need(whole(b, c.boot(), d), "a node does not return from a backup of the old authority")

old_key = key_of(b)
b.shutdown()
need(whole(c, d), "the others do not continue without n3")
if "absent nodes (n3)" not in (text := remote("rotate-authority --force")):
    wrong(f"a forced rotation: {text}")
b.boot()
wait(lambda: "missed a rotation" in b.ctl("doctor").text, "n3 to say that it was left out")
b.join(c.token()).checked("join on the host that was left out")
need(whole(b, c, d), "n3 does not return")
wait(lambda: len(live("web")) == 3, "a replica on each host")
if is_holder(b) and key_of(b) == old_key:
    wrong("n3 has kept the key of the old authority")
wait(lambda: sum(map(is_holder, (b, c, d))) == 2, "two nodes with the new key")

stolen, other = (c, d) if is_holder(c) else (d, c)
stolen.shutdown()
need(whole(b, other), "the others do not continue without the stolen host")
play("A stolen host", stolen)
remote("join-token")
right("the authority is replaced in a running cluster")
