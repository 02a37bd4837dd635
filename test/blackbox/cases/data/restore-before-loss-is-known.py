#!/usr/bin/env python3
# A user restores an app's copy before the cluster has noticed what has become of the data node. If only one link to that
# node is cut, the restore is refused, because the app still takes writes there. If the node has died, the restore succeeds.
# needs: root ip unshare setpriv
# weight: 3
from hosts import cluster, need, right, switch, wait, whole, wrong
from probes import app, live, picture
from visits import cut_link, master

hosts = cluster()
leader = master(hosts)
home, via = (host for host in hosts if host is not leader)
leader.must(app("v1", "[program:web]\ncommand=./probe\n", "shared=data/\nsticky=true\ncopy_every=10s"))
leader.must(f"data move shop {home}")
leader.must("run shop -- touch data/orders")
wait(lambda: "copy-" in via.must("data shop"), "a copy")
before = live()

cut_link(home, via)
result = via.ctl("data restore shop --yes")
if result.status != 1 or "only its link" not in result.text:
    wrong(f"a restore across a cut link is not refused: {result.text}")
if live() != before:
    wrong(f"the refused restore has changed the app to {picture()}")
switch.heal()
need(whole(*hosts), "the hosts do not meet again")

home.kill()
via.must("data restore shop --yes")
if not any(probe.host != home.name for probe in live()):
    wrong(f"the restore has ended with 0, but the app does not run on another node: {picture()}")
right("a restore waits until the cluster knows whether the data node runs")
