#!/usr/bin/env -S python3 -B
"""A host loses power during a deploy, and boots while it is cut off. Its visitors must never get 404."""
# weight: 3

import threading

from hosts import cluster, cut, heal, right, soon, wait, wrong
from visits import UP, site, sites, visit

a, b, c = cluster()
a.must(site("blog", domain="blog.test", name="blog"))
a.must(site("v1", "nodes=n1"))
first = set(sites())
threading.Thread(target=a.ctl, args=[site("v2", "nodes=n1") + " --soak 300"], daemon=True).start()
wait(lambda: set(sites()) - first, "the new version to start")
c.off()
cut(c)
c.boot()

responses: set[str] = set()


def is_served() -> bool:
    response = visit(c, seconds=1)
    responses.add(response[:3])
    return response.startswith("200")


wait(lambda: visit(c, UP) != "000", "the ingress of n3")
soon(2, is_served, 0.05)
heal(c)
wait(is_served, "n3 to serve its visitors")
if "404" in responses:
    wrong("visitors of n3 got 404 while it booted")
right(f"visitors of n3 got {sorted(responses)}")
