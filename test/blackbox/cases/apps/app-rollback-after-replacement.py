#!/usr/bin/env python3
# The only host that has run the earlier versions is replaced. A rollback must still find them.
# needs: root ip unshare setpriv
from functools import partial

from hosts import Host, need, right, wait, whole
from probes import app, runs

WEB = "[program:web]\ncommand=./probe\nreplicas=1\n"

old = Host(1).boot()
token = old.init()
for code in "v1", "v2", "v3":
    old.must(app(code, f"{WEB}environment=CONFIGURED={code}\n") + " --soak 0")
new = Host(2).boot()
new.join(token).checked("join")
need(whole(old, new), "the new host does not join")
wait(lambda: "in use on n1, n2" in new.ctl("releases").text, "the current version on the new host")
new.must("remove-node n1")
old.off()
need(whole(new), "the new host does not continue")
for code in "v2", "v1":
    new.must("rollback shop")
    wait(partial(runs, "web", 1, code), f"a replica of {code}")
right("the kept versions have survived their host")
