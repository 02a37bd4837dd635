#!/usr/bin/env python3
# A server with an app that declares data joins a cluster. The app is sticky already, so nothing warns of a failover.
# needs: root ip unshare setpriv


from hosts import Host, cluster, right, wait, wrong
from probes import app

WEB = "[program:web]\ncommand=./probe\n"

(founder,) = cluster(1)
server = Host(2).boot()
server.must(app("v1", WEB, "shared=data/"))
if "own data" in (text := server.join(founder.token()).checked("join")):
    wrong(f"join warns about the data of a sticky app: {text}")
wait(lambda: "shop: data on n2" in founder.ctl("data shop").text, "the cluster to know the data node")
wait(lambda: "shop" not in server.ctl("doctor").text + founder.ctl("doctor").text, "doctor to find no problem")
right("the app stays with its data when its server joins")
