#!/usr/bin/env -S python3 -B
"""A load balancer asks each host whether it is up. A host that cannot reach the only replica says that it is not.

An app that is down everywhere takes no host out of the load balancer, unless that host is cut off from most others.
"""
# weight: 5

from hosts import Host, cluster, cut, need, right, soon, switch, wait, whole, wrong
from visits import UP, cut_link, site, visit


def health(host: Host, domain: str = "shop.test") -> str:
    return visit(host, UP, domain)[:3]


a, b, c = cluster()
a.must(site("v1", "nodes=n2"))
wait(lambda: all(visit(host).startswith("200") for host in (a, b, c)), "the site on all hosts")

cut_link(b, c)
wait(lambda: health(c) == "503" and health(c, "10.78.0.3") == "503", "n3 to leave the load balancer")
wait(lambda: health(a) == health(b) == "200", "the other hosts to be up")

a.must(site("blog", "nodes=n1", domain="blog.test", name="blog"))
wait(lambda: health(c, "blog.test") == health(c, "10.78.0.3") == "200", "n3 to be up for the app that it reaches")
wait(lambda: health(c) == "503", "n3 to stay out for the shop")

switch.heal()
need(whole(a, b, c), "the network does not heal")
wait(lambda: health(c) == "200" and visit(c).startswith("200"), "n3 to serve the shop again")

cut(b)
need(whole(a, c), "the others do not continue without n2")
wait(lambda: health(b, "blog.test") == "503", "n2 to assume that the others serve the blog")
wait(lambda: health(a) == health(c) == health(b) == "200", "the hosts to be up for the shop")
if soon(4, lambda: "503" in (health(a), health(c))):
    wrong("a host of the majority has left the load balancer for an app that none of them can serve")
right("each host is up exactly if no other host would do better")
