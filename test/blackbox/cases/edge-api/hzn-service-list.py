#!/usr/bin/env python3
# hzn service list and hzn service log (2.32) read GET /service into anax' own structs. 003: lastUpdated is a string;
# deployment has services.NAME.environment as an array; a fresh agent has no attributes, and hzn can only read an empty
# config[].attributes. With $HZN (the binary) the command itself is tried as well.
import json
import os
import subprocess

from _helpers import DIR, call, end, node, until

node(
    "n",
    """[inet_http_server]
port=127.0.0.1:41461
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41461
[rest:agent]
port=127.0.0.1:41460
apis=agent
[program:app]
command=/bin/sleep 1000
environment=A="b"
startsecs=0
""",
)
A = "http://127.0.0.1:41460"
o = until(lambda: [x for x in [json.loads(call(A + "/service")[1])] if x["definitions"]["active"]]) or end(
    False, "no definition"
)
d = o[0]["definitions"]["active"][0]
app = json.loads(d["deployment"])["services"]["app"]
bad = []
if o[0]["config"][0]["attributes"]:
    bad.append("config.attributes of a fresh node is not empty")
if not isinstance(d["lastUpdated"], str):
    bad.append("lastUpdated is a number")
for k in ("command", "environment"):
    if not isinstance(app.get(k, []), list):
        bad.append(f"deployment {k} is {app[k]!r}")
if os.environ.get("HZN"):
    r = subprocess.run(
        [os.environ["HZN"], "service", "list"],
        env={**os.environ, "HORIZON_URL": A, "HOME": DIR},
        capture_output=True,
        text=True,
    )
    if r.returncode:
        bad.append("hzn: " + r.stderr.strip()[-90:])
end(not bad, "GET /service: " + ("; ".join(bad) or "fine"))
