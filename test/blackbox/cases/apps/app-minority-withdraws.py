#!/usr/bin/env python3
# A host is cut off during a deploy. It must withdraw the version, and still be able to deploy alone.
# needs: root ip unshare setpriv
import os
from concurrent.futures import ThreadPoolExecutor

from hosts import FOLDER, cluster, cut, heal, need, right, wait, whole, wrong
from probes import WEB, app, events, runs

SLOW_ON_N1 = f'prepare=sh -c "touch {FOLDER}/flags/began-$PROBE_HOST; test $PROBE_HOST != n1 || sleep 600"'

a, b, c = cluster()
a.must(app("v1"))
deploy = ThreadPoolExecutor().submit(c.ctl, app("unwanted", WEB, SLOW_ON_N1))
wait(lambda: all(os.path.exists(f"{FOLDER}/flags/began-{host}") for host in (a, b, c)), "prepare on all hosts")
cut(c)
need(whole(a, b), "the majority does not continue")
a.must("rollback shop")
if "more than half" not in deploy.result().text:
    wrong(f"the deploy on the lone host says: {deploy.result().text}")
need(whole(c), "the lone host does not continue")
if "n1, n2: it is left out" not in (text := c.must(app("hotfix"))):
    wrong(f"the deploy does not name the missing members: {text}")
heal(c)
wait(lambda: runs("web", 3, "hotfix"), "three replicas of the hotfix")
if any(event.code == "unwanted" for event in events("begin")):
    wrong("the cancelled version has run")
right("the cancelled version has stayed withdrawn")
