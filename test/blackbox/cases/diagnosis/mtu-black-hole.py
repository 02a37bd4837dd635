#!/usr/bin/env -S python3 -B
"""The switch drops large packets from and to n2 and n3. doctor, and the join of n3, should name the MTU."""
# weight: 4

from concurrent import futures

from hosts import Host, cluster, right, soon, switch, wrong
from network import configure
from waiting import PATIENCE

a, b = cluster(2)
newcomer = Host(3).boot()
token = a.token()
b.kill()
for host in b, newcomer:
    configure(switch.space, f"link set {host.name} mtu 1400")
    configure(host.machine.space, "link set eth0 gso_max_segs 1")  # The switch would pass unsegmented packets.

with futures.ThreadPoolExecutor(1) as pool:
    join = pool.submit(newcomer.join, token)
    b.boot()
    for host in a, b:
        if not soon(PATIENCE, lambda host=host: "MTU" in host.ctl("doctor").text):
            wrong(f"doctor on {host} says: {host.ctl('doctor').text}")
status, text = join.result()
if status == 0 or "MTU" not in text:
    wrong(f"join ended with status {status}: {text}")
right("doctor and join name the MTU")
