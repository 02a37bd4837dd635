#!/usr/bin/env python3
# A site has moved to a new cluster, and its former server joins with the old app. join refuses while the cluster has the
# domain. If the cluster gets the domain only after that check, its app still keeps the visitors, and can be deployed.
# needs: root ip unshare setpriv python3
# weight: 3


from hosts import Host, cluster, need, right, wait, whole, wrong
from visits import site, visit

server = Host(3).boot()
server.must(site("former", name="website"))
a, b = cluster(2)
a.must(site("present"))

token = a.token()
refusal = server.join(token)
if refusal.status != 1 or "shop.test belongs to the app shop" not in refusal.text:
    wrong(f"join does not refuse an app with the cluster's domain: {refusal.text}")
if not visit(server).startswith("200 former"):
    wrong(f"the refused server responds with {visit(server)}")

a.must(site("interim", domain="new.test"))
server.tool(f"join {token} --yes").checked("join")
a.must(site("final"))
server.shutdown()
server.boot()
need(whole(a, b, server), "the server does not become a node")
wait(lambda: "website has the domain shop.test" in a.ctl("doctor").text, "doctor to name the app that has lost")
for host in a, b, server:
    wait(lambda host=host: visit(host).startswith("200 final"), f"the cluster's app on {host}")
a.must(site("next"))
right("the cluster's app has kept its domain")
