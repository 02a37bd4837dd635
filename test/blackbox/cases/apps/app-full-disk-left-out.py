#!/usr/bin/env python3
# The Master, which also receives the uploads, has too little space. Its replicas move, or keep running if they cannot.
# needs: root ip unshare setpriv
import os

from hosts import FOLDER, cluster, right, wait, wrong
from probes import WEB, app, flag, live, picture, runs

FIXED = "[program:fixed_all]\ncommand=./probe\nreplicas=all\n[program:fixed_one]\ncommand=./probe\nnodes=n1\n"
COMMANDS = f"""prepare=sh -c "test ! -e {FOLDER}/flags/fill-$PROBE_HOST || cat /dev/zero >big"
prepare_once=touch {FOLDER}/flags/migrated"""

a, b, c = cluster()
a.must(app("v1"))

# The disk fills during the roll-out, on the node that should run prepare_once.
flag("fill-n1")
text = a.must(app("v2", WEB, COMMANDS))
if "n1: warning: it is left out" not in text or not runs("web", 3, "v2"):
    wrong(f"the deploy has left {picture()}: {text}")
if not os.path.exists(f"{FOLDER}/flags/migrated"):
    wrong("no other node has run prepare_once")
flag("fill-n1", on=False)
wait(lambda: os.readlink(f"{a.disk}/srv/shop/current") == "releases/2", "n1 to catch up")

a.must(app("v3", FIXED))
before = [probe for probe in live() if probe.host == "n1"]
a.fill()
status, text = a.ctl(app("v4", FIXED))
if status != 1 or text.count("cannot leave n1") != 2:
    wrong(f"the deploy ends with {status}, and should name the two replicas that stay: {text}")
if [probe for probe in live() if probe.code != "v4"] != before:
    wrong(f"exactly the replicas of n1 should keep running, but there are {picture()}")
a.free()
wait(lambda: [probe.code for probe in live()] == ["v4"] * 4, "the replicas of n1 to get the new version")
right("a full disk delays only its own node")
