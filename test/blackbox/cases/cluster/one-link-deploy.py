#!/usr/bin/env python3
# The Master loses its link to one host just before a deploy. The deploy ends while the link is still cut, and its status
# is true. So does a restart through the host at the other end. The return of the link moves nothing.
# That host refuses to deploy an app that runs only beyond the cut.
# CONTROL=1 leaves the cut out.
# needs: root ip unshare setpriv
# weight: 6
import os
from concurrent.futures import ThreadPoolExecutor

from hosts import CONTROL, cluster, need, right, switch, wait, whole, wrong
from probes import WEB, app, live, picture, runs
from visits import cut_link, master

PROGRAMS = WEB + "[program:agent]\ncommand=./probe\nreplicas=all\n"

hosts = cluster()
hosts[0].must(app("v1", PROGRAMS))
hosts[0].must(app("m1", WEB.replace("web", "send"), name="mail"))
senders = {probe.pid for probe in live("send")}
first = master(hosts)
middle, far = (host for host in hosts if host is not first)
pinned = f"[program:lone]\ncommand=./probe\nnodes={first}\n"
first.must(app("p1", pinned, name="pin"))
if not CONTROL:
    cut_link(first, far)

restart = ThreadPoolExecutor().submit(far.roll_out, "restart mail")
text = middle.ctl(app("v2", PROGRAMS), limit=150).checked("the deploy")
if not runs("web", 3, "v2") or [probe.code for probe in live("agent")] != ["v2"] * 3:
    wrong(f"the deploy has ended with 0, but has left {picture()}: {text}")
if "shop:agent is to be removed" in middle.must("history shop:agent"):
    wrong(f"the deploy has taken the agent from {far}")
wait(lambda: os.readlink(f"{far.disk}/srv/shop/current") == "releases/2", f"{far} to get the version")
text = restart.result()
if not runs("send", 3) or senders & {probe.pid for probe in live("send")}:
    wrong(f"the restart has ended with 0, but has left {picture()}: {text}")

result = far.ctl(app("p2", pinned, name="pin"))
if not CONTROL and (result.status != 1 or "link to this node is cut" not in result.text):
    wrong(f"a deploy that cannot reach the app's only host is not refused: {result.text}")

before = live()
switch.heal()
need(whole(*hosts), "the hosts do not meet again")
if live() != before:
    wrong(f"the return of the link has changed the replicas to {picture()}")
right("a deploy ends across a cut link")
