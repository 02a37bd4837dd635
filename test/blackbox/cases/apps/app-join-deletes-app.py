#!/usr/bin/env python3
# A server with apps joins a cluster. join refuses while the cluster has an app of the same name or port, and keeps the token.
# It then brings the other app along, with its secret and its count.
# needs: root ip unshare setpriv


from hosts import Host, cluster, right, wait, wrong
from probes import app, live

WEB = "[program:web]\ncommand=./probe\nport=8000\n"
BLOG = "[program:blog]\ncommand=./probe\n"

(founder,) = cluster(1)
server = Host(2).boot()
founder.must("secret set shop K", "of-the-cluster")
founder.must(app("v1", WEB))
server.must("secret set blog K", "only-copy")
server.must(app("other", WEB))

token = founder.token()
refusal = server.join(token)
if refusal.status != 1 or "undeploy shop" not in refusal.text or "Nothing was changed" not in refusal.text:
    wrong(f"join does not refuse a second app named shop: {refusal.text}")
server.must("undeploy shop --yes")
server.must(app("b1", BLOG + "port=8000\n", name="blog"))
if "ports of blog overlap" not in (refusal := server.join(token)).text:
    wrong(f"join does not refuse a second program on port 8000: {refusal.text}")
server.must(app("b2", BLOG, name="blog"))
server.must("scale blog:blog=2")
server.join(token).checked("join")
wait(lambda: {"blog", "shop"} <= founder.apps().keys(), "both apps in the cluster")
wait(lambda: [p.env.get("K") for p in live("blog")] == ["only-copy"] * 2, "two replicas of blog with their secret")
wait(lambda: "K" in server.ctl("secret list shop").text.split(), "the secret of the cluster's shop on the server")
wait(lambda: [p.env.get("K") for p in live("web")] == ["of-the-cluster"], "the cluster's shop with its secret")
right("both sides keep their apps")
