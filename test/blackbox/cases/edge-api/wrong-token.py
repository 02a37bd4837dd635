#!/usr/bin/env python3
# docs/reference/api/agent.md: "The token is the secret of the cluster; with another one the answer is 500 and nothing has
# changed."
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
port=127.0.0.1:41462
apis=agent
[agent]
auto_configure=false
""",
)
A = "http://127.0.0.1:41462"
until(lambda: call(A + "/node")[0] == 200)
s, b = call(A + "/node", "POST", {"organization": "supvisors", "token": "wrong"})
end(s == 500, f"POST /node with another token than cluster_secret: {s}, token_valid {json.loads(b).get('token_valid')}")
