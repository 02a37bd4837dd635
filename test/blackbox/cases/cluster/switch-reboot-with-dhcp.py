#!/usr/bin/env python3
# The switch reboots, and DHCP removes the addresses of three hosts that also have Docker's bridge. When the addresses
# return, the cluster should have one Master and no duplicate, and run its exclusive program again, without any command.
# CONTROL=1 omits the bridges.
# needs: root ip unshare setpriv
# weight: 4


from hosts import CONTROL, cluster, need, right, soon, wait, whole, wrong
from probes import WEB, app, events, live, picture, runs
from waiting import PATIENCE

hosts = cluster()
if not CONTROL:
    for host in hosts:
        host.machine.add_docker_bridge()
hosts[0].roll_out(app("v1", WEB + "[program:one]\ncommand=./probe lock\nexclusive=true\n"))

for host in hosts:
    host.machine.unplug()
need(all(whole(host) for host in hosts), "the hosts do not continue alone")
wait(lambda: len(live("web")) > 3 and not live("one"), "duplicates, and the end of the exclusive program")
for host in hosts:
    host.machine.plug_in()


def masters() -> set[str]:
    return {host.must("master").partition("\n")[0] for host in hosts}


if not whole(*hosts) or not soon(PATIENCE, lambda: len(masters()) == 1):
    wrong(f"the cluster stays split, with the Masters {sorted(masters())}, and {picture()} run")
if not soon(PATIENCE, lambda: runs("web", 3) and runs("one", 1)):
    wrong(f"the cluster has one Master, but {picture()} run")
if overlaps := events("twice"):
    wrong(f"the exclusive program has run twice: {overlaps}")
right("the cluster has one Master and no duplicate, and the exclusive program runs again")
