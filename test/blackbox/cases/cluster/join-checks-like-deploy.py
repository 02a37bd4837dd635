#!/usr/bin/env python3
# A server with an app joins a cluster. join refuses what a deploy would refuse, also if the app stays on the server.
# It passes on the warnings of a deploy, and names the secret that the server sets aside.
# needs: root ip unshare setpriv
# weight: 3


from hosts import Host, cluster, right, wait, wrong
from probes import app, live, runs

WEB = "[program:web]\ncommand=./probe\nport=8000\nservice=www\n"
BLOG = "[program:blog]\ncommand=./probe\nport=8100\n"
NEEDS_SERVER = "environment=AREA=%(ENV_REGION)s\n"
ON_SERVER = "nodes=supervisor,n2\n"

(founder,) = cluster(1)
server = Host(2)
server.env["REGION"] = "west"
server.boot()
founder.must(app("v1", WEB))
token = founder.token()


def expect_refusal(programs: str, options: str, reason: str) -> None:
    server.must(app("refused", programs, options, name="blog"))
    result = server.join(token)
    if result.status != 1 or reason not in result.text or "Nothing was changed" not in result.text:
        wrong(f"join does not refuse with '{reason}': {result.text}")
    server.must("undeploy blog --yes")


expect_refusal(BLOG, "path=/srv/shop/blog", "overlaps /srv/shop")
expect_refusal(BLOG, ON_SERVER + "path=/srv/shop/blog", "overlaps /srv/shop")
expect_refusal(BLOG + NEEDS_SERVER, "", "has no such variable")

server.must("secret set shop K", "of-the-server")
founder.must("secret set shop K", "of-the-cluster")
server.must(app("b1", BLOG + NEEDS_SERVER, ON_SERVER, name="blog"))
server.must(app("w1", "[program:wiki]\ncommand=./probe\nport=8200\nservice=www\n", name="wiki"))
text = server.join(token).checked("join")
for expected in "shop uses the service www too", "secret K of shop":
    if expected not in text:
        wrong(f"join does not say '{expected}': {text}")
wait(lambda: founder.apps().keys() == {"blog", "shop", "wiki"}, "all apps in the cluster")
wait(lambda: runs("web", 1, "v1") and [p.host for p in live("blog")] == ["n2"], "the apps of both sides")
right("join has run the checks of a deploy")
