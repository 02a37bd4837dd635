#!/usr/bin/env python3
# The majority deploys twice, and a cut-off host then gets a hotfix. After the network heals, the hotfix should run
# everywhere. The other versions should be reported, have distinct numbers, and be available for a rollback.
# A second app, which the majority undeploys and the cut-off host then deploys, should keep its secret.
# needs: root ip unshare setpriv
import glob

from hosts import Host, cluster, cut, heal, need, right, wait, whole, wrong
from probes import app, live, runs

MAIL = "[program:mail]\ncommand=./probe\nreplicas=1\n"


def has_settled(host: Host, code: str) -> bool:
    if not live("web"):
        wrong(f"no replica runs during the switch to {code}")
    return runs("web", 3, code) and host.apps().get("shop", {}).get("state") == "ok"


a, b, c = cluster()
a.must(app("v1"))
a.must("secret set mail PASSWORD", "hunter2")
a.must(app("mail1", MAIL, name="mail"))
cut(c)
need(whole(a, b) and whole(c), "the two sides do not continue")
a.must(app("early"))
a.must(app("second"))
a.must("undeploy mail --yes")
c.must(app("mail2", MAIL, name="mail"))
c.must(app("hotfix"))
heal(c)
wait(lambda: has_settled(a, "hotfix"), "the hotfix on all replicas")
need(whole(a, b, c), "the network does not heal")
wait(lambda: c.ctl("releases").status == 0, "the hotfix on all nodes")
wait(lambda: runs("mail", 1, "mail2") and "PASSWORD" in a.ctl("secret list mail").text, "mail with its secret")

wait(lambda: c.ctl("releases").text.count("displaced") == 2, "two displaced versions")
rows = [line.split() for line in c.must("releases").splitlines() if line.startswith("shop ")]
if len(rows) != 4 or len({row[1] for row in rows}) != 4:
    wrong(f"releases does not list four distinct numbers: {rows}")
number = next(row[1] for row in rows if "early" in row[2])
wait(lambda: f"rollback shop {number}" in c.ctl("doctor").text, "the warning of doctor")
wait(lambda: f"kept as version {number}" in c.ctl("history shop").text, "the record in the history")

c.must(f"rollback shop {number}")
wait(lambda: has_settled(c, "early"), "the displaced version on all replicas")
wait(lambda: "kept as" not in c.ctl("doctor").text, "the end of the warning")

copies = f"{a.disk}/**/displaced/*"
if not glob.glob(copies, recursive=True):
    wrong("the losing side has no copies")
c.must("undeploy shop --yes")
wait(lambda: not glob.glob(copies, recursive=True), "the removal of the copies")
right("the hotfix has stayed, and the displaced versions were kept")
