#!/usr/bin/env python3
# join and doctor warn that the only replica of an app can move away from its data.
# needs: root ip unshare setpriv


from hosts import Host, cluster, right, wait, wrong
from probes import app

WEB = "[program:web]\ncommand=./probe\n"

(founder,) = cluster(1)
server = Host(2).boot()
server.must(app("v1", WEB, "shared=data/"))
if "own data" in server.ctl("doctor").text:
    wrong("doctor warns about the data of a single server")
if "set nodes=supervisor,n2 in [app:shop]" not in (text := server.join(founder.token()).checked("join")):
    wrong(f"join does not warn about the data: {text}")
wait(lambda: "own data in shared (data/)" in founder.ctl("doctor").text, "the warning of doctor")
wait(lambda: server.ctl(app("v2", WEB, "shared=data/\nnodes=supervisor,n2")).status == 0, "the advised deploy")
wait(lambda: "shop" not in server.ctl("doctor").text + founder.ctl("doctor").text, "the end of the warning")
right("join and doctor warn until the app has one node")
