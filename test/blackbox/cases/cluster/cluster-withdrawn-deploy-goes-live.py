#!/usr/bin/env python3
# The host that has received a deploy is cut off, and the others complete it. The deploy must say that its result is
# unknown, and not that the old version is in use.
# needs: root ip unshare setpriv
# weight: 4
import os
from concurrent.futures import ThreadPoolExecutor

from hosts import FOLDER, cluster, cut, heal, need, right, wait, whole, wrong
from probes import WEB, app, flag, runs

HOLD = f'prepare=sh -c "cd {FOLDER}/flags; touch began-$PROBE_HOST; until test -e go; do sleep 0.2; done"'

a, b, c = cluster()
a.must(app("v1"))
deploy = ThreadPoolExecutor().submit(c.ctl, app("v2", WEB, HOLD))
wait(lambda: all(os.path.exists(f"{FOLDER}/flags/began-{host}") for host in (a, b, c)), "prepare on all hosts")
cut(c)
flag("go")
status, text = deploy.result()
if status != 1 or "is unknown: n1, n2 could not be reached" not in text or "is in use" in text:
    wrong(f"the deploy ends with {status}: {text}")
if "is unknown" not in (text := c.ctl("rollback shop").text):
    wrong(f"a rollback on the lone host says: {text}")
wait(lambda: "version 2 of shop is in use" in a.ctl("deploy shop --follow").text, "the others to complete the deploy")
heal(c)
need(whole(a, b, c), "the cluster does not heal")
wait(lambda: runs("web", 3, "v2"), "three replicas of the new version")
wait(lambda: c.ctl("deploy shop --follow").status == 0, "the lone host to learn the result")
right("the report of the deploy is true")
