#!/usr/bin/env python3
# A node is lost during prepare_once. Another one must need --force until that node is removed.
# needs: root ip unshare setpriv
import os
from concurrent.futures import ThreadPoolExecutor

from hosts import FOLDER, cluster, need, right, wait, whole, wrong
from probes import WEB, app

ENDLESS = f'prepare_once=sh -c "touch {FOLDER}/flags/migrating; sleep 600"'

a, b, c = cluster()
first = ThreadPoolExecutor().submit(b.ctl, app("v1", WEB, ENDLESS) + " --first n1")
wait(lambda: os.path.exists(f"{FOLDER}/flags/migrating"), "the migration")
a.off()
if "is withdrawn" not in first.result().text:
    wrong(f"the deploy has lost its migration, and says: {first.result().text}")
need(whole(b, c), "the majority does not continue")
deploy = app("v2", WEB, "prepare_once=true")


def expect_refusal(line: str) -> None:
    text = b.ctl(line).text
    if "may still be running on n1" not in text or "--force" not in text or "is in use" in text:
        wrong(f"{line} says: {text}")


expect_refusal(deploy)
b.must(deploy + " --force")
expect_refusal(deploy + " --plan")
b.must("remove-node n1")
b.must(deploy + " --plan")
right("a second prepare_once needs --force while the first may be running")
