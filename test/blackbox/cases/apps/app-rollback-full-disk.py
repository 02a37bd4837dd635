#!/usr/bin/env python3
# A single server has a full disk. It refuses a deploy, but rolls back for good, and can undeploy.
# needs: root ip unshare setpriv


from pathlib import Path

from hosts import Host, right, wait, wrong
from probes import WEB, app, live, picture, runs

host = Host(1).boot()
host.must(app("v1", WEB, "shared=data/"))
host.must(app("v2", WEB, "shared=data/\nkeep=4"))
wait(lambda: "shared_items" in Path(host.state, "data.json").read_text(), "the daemon to watch the shared folder")
host.fill()
status, text = host.ctl(app("v3"))
if status != 1 or "no space left" not in text or not runs("web", 3, "v2"):
    wrong(f"the deploy ends with {status}, and leaves {picture()}: {text}")
host.must("rollback shop")
if not runs("web", 3, "v1"):
    wrong(f"the rollback has left {picture()}")
host.off()
host.boot()
wait(lambda: runs("web", 3), "the replicas after a power cut")
if not runs("web", 3, "v1"):
    wrong("a power cut has undone the rollback")
host.fill()
host.must("undeploy shop --yes")
if live():
    wrong(f"the undeploy has left {picture()}")
right("a rollback needs no free space")
