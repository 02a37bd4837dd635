#!/usr/bin/env python3
# cluster init and join refuse a new name that would stop an app, and their advice works.
# needs: root ip unshare setpriv


from hosts import Host, cluster, right, wait, wrong
from probes import app, live

WEB = "[program:web]\ncommand=./probe\n"

(founder,) = cluster(1)
server = Host(2).boot()
server.must(app("v1", WEB, "nodes=supervisor"))
token = founder.token()
for refusal in server.tool("cluster init --yes --restart"), server.join(token):
    if refusal.status != 1 or "nodes=supervisor,n2" not in refusal.text or "Nothing was changed" not in refusal.text:
        wrong(f"the new name is not refused: {refusal.text}")
server.must(app("v2", WEB, "nodes=supervisor,n2"))
server.join(token).checked("join")
wait(lambda: [p.host for p in live("web")] == ["n2"], "the app on its host")
right("the app stays on its host")
