#!/usr/bin/env python3
# An app runs on three joined hosts. One loses power, and later one is cut off. The replicas should move to the other
# hosts each time and run once after the network heals. Undeploying the app should leave no process.
# needs: root ip unshare setpriv


from hosts import Host, cluster, cut, heal, need, right, wait, whole, wrong
from probes import app, live, runs

hosts = cluster()


def host_with_replica() -> Host:
    name = max(probe.host for probe in live())
    return next(host for host in hosts if host.name == name)


hosts[0].must(app("v1"))
wait(lambda: runs("web", 3, "v1"), "three replicas")

victim = host_with_replica()
victim.off()
if left := victim.processes():
    wrong(f"{left} survived the power cut")
wait(lambda: runs("web", 3, "v1"), "three replicas after the power cut")
victim.boot()
need(whole(*hosts), f"{victim} does not return")

victim = host_with_replica()
cut(victim)
wait(lambda: len({p.name for p in live() if p.host != victim.name}) == 3, "three replicas on the majority's side")
heal(victim)
need(whole(*hosts), "the network does not heal")
wait(lambda: runs("web", 3, "v1"), "one copy of each replica")

if not {probe.pid for probe in live()} <= {pid for host in hosts for pid in host.processes()}:
    wrong("a replica is missing from the processes of the hosts")
hosts[0].must("undeploy shop --yes")
wait(lambda: not any(host.processes() for host in hosts), "hosts without processes")
right("the app survived a power cut and a cut link, and left no process")
