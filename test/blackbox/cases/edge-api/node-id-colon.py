#!/usr/bin/env python3
# "hzn register -n ID:TOKEN" splits its argument at the first colon. The id that GET /node tells must survive that.
import json

from _helpers import call, end, node, until

node(
    "n",
    """[inet_http_server]
port=127.0.0.1:41461
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41461
cluster_secret=s3cret
[rest:agent]
port=127.0.0.1:41460
apis=agent
[agent]
auto_configure=false
""",
)
URL = "http://127.0.0.1:41460/node"
until(lambda: call(URL)[0] == 200)
argument = json.loads(call(URL)[1])["id"] + ":s3cret"
sent, token = argument.split(":", 1)
status, body = call(URL, "POST", {"id": sent, "organization": "supvisors", "token": token})
end(status == 201, f"hzn register -n {argument} sends the id {sent!r}: {status} {body}")
