#!/usr/bin/env python3
# docs/reference/api/agent.md begins with [rest:agent] and [agent]; a single host has no cluster. Services, their environment and
# their suspension are then refused.
from _helpers import call, end, node, until

node(
    "n",
    """[rest:agent]
port=127.0.0.1:41460
apis=agent
[program:app]
command=/bin/sleep 1000
startsecs=0
""",
)
A = "http://127.0.0.1:41460"
until(lambda: call(A + "/node")[0] == 200)
s, a = call(A + "/service")[0], call(A + "/attribute")[0]
r = call(A + "/node", "POST", {"organization": "supvisors", "token": "x"})
end(s == 200 and a == 200, f"GET /service: {s}, GET /attribute: {a}; to register: {r[0]} {r[1].strip()!r}")
