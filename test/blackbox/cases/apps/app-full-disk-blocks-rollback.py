#!/usr/bin/env python3
# A drained host has no veto, neither by a failing prepare nor by a full disk. It catches up without a command.
# needs: root ip unshare setpriv
import os

from hosts import FOLDER, cluster, right, wait, wrong
from probes import WEB, app, flag, picture, runs

PREPARE = f'prepare=sh -c "test ! -e {FOLDER}/flags/broken-$PROBE_HOST"'

a, b, c = cluster()
a.must(app("v1", WEB, PREPARE))
flag("broken-n3")
if a.ctl(app("v2", WEB, PREPARE)).status != 1:
    wrong("a failing prepare on a node in service does not fail the deploy")
a.must("drain n3")
if "n3: it is left out" not in (text := a.must(app("v3", WEB.replace("=3", "=2"), PREPARE))):
    wrong(f"the deploy does not name the drained node: {text}")
flag("broken-n3", on=False)
wait(lambda: os.readlink(f"{c.disk}/srv/shop/current") == "releases/3", "n3 to catch up")
a.must("scale shop:web=3")  # The rollback has to adapt this count, which n3 cannot store.
c.fill()
a.must("rollback shop")
if not runs("web", 3, "v1"):
    wrong(f"the rollback has left {picture()}")
right("the healthy hosts deploy and roll back")
