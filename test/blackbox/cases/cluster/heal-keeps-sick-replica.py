#!/usr/bin/env python3
# The only replica turns unhealthy on a host that is cut off, and its successor serves. The site should still serve
# after the network has healed.
# needs: root ip unshare setpriv
# weight: 3


from hosts import CONTROL, cluster, cut, heal, need, right, wait, whole, wrong
from probes import flag
from visits import named, site, sites, visit

every = cluster()
every[0].must(site("v1", "ready_check=http://127.0.0.1:%(port)d/\nalive_period=1"))
((pid, name),) = sites().items()
lone = named(every, name)
rest = [host for host in every if host is not lone]
cut(lone)
if not CONTROL:
    flag(f"sick-{pid}")
    wait(lambda: "unhealthy" in lone.ctl("apps", quiet=True).text, "the replica to turn unhealthy")
need(whole(*rest), "the other hosts do not continue")
wait(lambda: visit(rest[0]).startswith("200"), "a successor")
heal(lone)
need(whole(*every), "the network does not heal")
wait(lambda: len(sites()) == 1, "the removal of the second copy")
if not CONTROL and pid in sites():
    wrong("the healing has kept the sick copy, and stopped the one that served")
wait(lambda: all(visit(host).startswith("200") for host in every), "the site at all hosts")
right("the site serves after the healing")
