#!/usr/bin/env python3
# The Master and one host lose each other, and the third reaches both. A restart leaves no replica stopped, and the hosts
# at both ends of the link still take commands. CONTROL=1 leaves the cut out.
# needs: root ip unshare setpriv
# weight: 6


from hosts import CONTROL, cluster, right, soon, wait, wrong
from probes import app, live, picture, runs
from visits import cut_link, master
from waiting import PATIENCE


def places():
    return [(probe.name, probe.host) for probe in live()]


hosts = cluster()
hosts[0].must(app("v1"))
first = master(hosts)
middle, far = (host for host in hosts if host is not first)
before = places()
first.must("token create pipeline --role read")
if not CONTROL:
    cut_link(first, far)
    wait(lambda: "STOPPED" in first.ctl("instance_status", quiet=True).text, f"{first} to miss {far}")

middle.ctl("restart shop")  # It may give up before the cluster has a new Master.
if places() != before:
    wrong(f"restart has stopped a replica that nobody starts again: only {picture()} run")
if not CONTROL:
    wait(lambda: all(middle.name in host.ctl("master", quiet=True).text for host in hosts), f"{middle} to take over")
    wait(lambda: first.sees(2) and far.sees(2), "the end of the election")
    if "(degraded)" in (text := first.ctl("doctor").text):
        wrong(f"{first} takes the cut link for a failure of the app: {text}")

old = {probe.pid for probe in live()}
first.must("restart shop")
if places() != before or old & {probe.pid for probe in live()}:
    wrong(f"the restart through {first} has left {picture()}")

far.must("scale shop:web=4")
if not runs("web", 4):
    wrong(f"scale has left {picture()}")
first.must(f"drain {far}")
if not runs("web", 4) or far.name in [probe.host for probe in live()]:
    wrong(f"the drain of {far} has left {picture()}")

if "pipeline" not in far.must("token list"):
    wrong(f"{far} does not know the token")
text = first.must("token revoke pipeline")
if "did not reach" in text or not soon(PATIENCE, lambda: "pipeline" not in far.must("token list")):
    wrong(f"the revocation has not reached {far}: {text}")
text = middle.must(f"upgrade --nodes {middle}")
if middle.log().count("upgrading to") != 1:
    wrong(f"{middle} was upgraded more than once: {text}")
right("commands through every host reach all replicas")
