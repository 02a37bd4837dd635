#!/usr/bin/env python3
# A clock was two hours ahead for one command, which doctor should say. In the next split, the later of two secrets should
# win although the other side was busier. A secret that one side removes before an undeploy should stay removed, although
# the other side's later deploy keeps the app.
# needs: root ip unshare setpriv
# weight: 4
import json
import time
from pathlib import Path

from hosts import Host, cluster, cut, heal, need, right, wait, whole, wrong
from probes import app, live, runs

WEB = "[program:web]\ncommand=./probe\nreplicas=1\n"


def secrets(host: Host, name: str) -> set[str]:
    return {"KEPT", "LEAKED", "LAST"} & set(host.ctl(f"secret list {name}").text.split())


a, b = cluster(2)
a.must("secret set shop KEPT", "kept")
a.must("secret set shop LEAKED", "leaked")
a.must(app("v1", WEB))
a.must("secret set mail PASSWORD", "first")

# A case cannot set the clock of one host, so it writes what such a host would have stored.
b.shutdown()
file = Path(b.state, "replicas.json")
stored = json.loads(file.read_text())
next(r for r in stored["records"] if r["application"] == "mail")["clock"] = int((time.time() + 7200) * 1e6)
file.write_text(json.dumps(stored))
b.boot()
need(whole(a, b), "the host does not return")
a.must("secret set mail PASSWORD", "second")
wait(lambda: "in the future" in a.ctl("doctor").text, "the warning of doctor")

cut(b)
need(whole(a) and whole(b), "the two sides do not continue")
for i in range(5):
    a.must("secret set mail PASSWORD", f"earlier-{i}")
a.must("secret rm shop LEAKED")
a.must("undeploy shop --yes")
a.must("secret set mail LAST", "of-a")
b.must(app("v2", WEB))
b.must("secret set mail PASSWORD", "latest")
heal(b)
need(whole(a, b), "the network does not heal")

wait(lambda: secrets(b, "mail") == {"LAST"} and "KEPT" in secrets(a, "shop"), "the secrets of both sides")
wait(lambda: runs("web", 1, "v2"), "the later deploy")
for host in a, b:
    if secrets(host, "shop") != {"KEPT"}:
        wrong(f"{host} has the secrets {secrets(host, 'shop')}")
wait(lambda: a.ctl(app("m1", "[program:mail]\ncommand=./probe\n", name="mail")).status == 0, "the deploy of mail")
if (got := [p.env.get("PASSWORD") for p in live("mail")]) != ["latest"]:
    wrong(f"mail runs with the password {got}")
right("the later commands have won, and the removed secret has stayed removed")
