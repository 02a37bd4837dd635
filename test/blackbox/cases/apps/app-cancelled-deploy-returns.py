#!/usr/bin/env python3
# One host is cut off during a deploy, which a rollback then cancels. The version must stay withdrawn.
# needs: root ip unshare setpriv
import os
import threading

from hosts import FOLDER, cluster, cut, heal, need, right, wait, whole
from probes import WEB, app, flag, runs

# prepare waits on n1, so that the deploy is still under way when the user cancels it.
SCRIPT = f"cd {FOLDER}/flags; touch began-$PROBE_HOST; while test -e slow-$PROBE_HOST; do sleep 1; done"

a, b, c = cluster()
a.must(app("v1"))
flag("slow-n1")
deploy = threading.Thread(target=a.ctl, args=[app("unwanted", WEB, f'prepare=sh -c "{SCRIPT}"')], daemon=True)
deploy.start()
wait(lambda: os.path.exists(f"{FOLDER}/flags/began-n3"), "the begin of the deploy")
cut(c)
need(whole(a, b) and whole(c), "the two sides do not continue")
a.must("rollback shop")
deploy.join()
flag("slow-n1", False)
wait(lambda: '"running"' not in c.ctl("releases --json").text, "the end of the deploy on the cut-off host")
heal(c)
need(whole(a, b, c), "the network does not heal")
wait(lambda: all(host.ctl("releases").status == 0 for host in (a, b, c)), "one version on all nodes")
wait(lambda: runs("web", 3, "v1"), "three replicas of the first version")
right("the cancelled version has stayed withdrawn")
