#!/usr/bin/env python3
# After a power cut, a new router gives all hosts of a joined cluster new addresses, and their names resolve to those.
# The nodes should find each other, and run the one replica once. With CONTROL=1, they get their old addresses.
# needs: root ip unshare setpriv
# weight: 2


from hosts import CONTROL, SUBNET, cluster, publish_names, right, soon, whole, wrong
from probes import app, picture, runs
from waiting import PATIENCE

hosts = cluster()
hosts[0].roll_out(app("v1", "[program:work]\ncommand=./probe\n"))
for number, host in enumerate(hosts, 101):
    host.off()
    if not CONTROL:
        host.machine.address = f"{SUBNET}.{number}"
publish_names(*hosts)
for host in hosts:
    host.boot()

if not whole(*hosts):
    wrong(f"the nodes do not find each other, and {picture()} run: {hosts[0].ctl('nodes').text}")
if not soon(PATIENCE, lambda: runs("work", 1)):
    wrong(f"the nodes have found each other, but {picture()} run")
right("the nodes have found each other, and the replica runs once")
