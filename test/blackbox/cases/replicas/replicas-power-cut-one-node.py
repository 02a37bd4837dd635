#!/usr/bin/env python3
# After a power cut, three hosts boot one after the other. Each must get a replica again.
# needs: root ip unshare setpriv


from hosts import cluster, right, wait, wrong
from probes import app, live, picture, runs

hosts = cluster()
hosts[0].must(app("v1"))
for host in hosts:
    host.off()
for host in hosts:
    host.boot()
wait(lambda: runs("web", 3), "the return of the app")
if len({probe.host for probe in live()}) < len(hosts):
    wrong(f"the replicas are not spread: {picture()}")
right("the replicas are spread")
