#!/usr/bin/env python3
# Two hosts boot without a network, and their names do not resolve. n2 has no address at all, and n3 has only Docker's
# bridge. Both should start their local programs, and join the cluster once they get their addresses.
# needs: root ip unshare setpriv
# weight: 2
from pathlib import Path

from hosts import Host, cluster, publish_names, right, soon, whole, wrong
from waiting import PATIENCE

COMMAND = "sleep 1000"


def local_pids(host: Host) -> list[int]:
    return [pid for pid, command in host.processes().items() if command == COMMAND]


n1, n2, n3 = cluster()
n3.machine.add_docker_bridge()
publish_names(n1)
for host in n2, n3:
    host.off()
    Path(host.disk, "lib/etc/conf.d/local.conf").write_text(f"[program:local]\ncommand={COMMAND}\n")
    host.boot(has_network=False)

pids = {}
for host in n2, n3:
    pids[host] = soon(PATIENCE, lambda: local_pids(host))
    if not pids[host]:
        wrong(f"{host} does not start its local program: {host.ctl('status').text}")

for host in n2, n3:
    host.machine.plug_in()
if not whole(n1, n2, n3):
    wrong(f"the hosts have their addresses, but n1 says: {n1.ctl('nodes').text}")
for host in n2, n3:
    if local_pids(host) != pids[host]:
        wrong(f"{host} has not kept its local program: {host.ctl('status').text}")
right("both hosts started their local programs without an address, and joined later")
