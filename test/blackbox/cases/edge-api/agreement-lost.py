#!/usr/bin/env python3
# Open Horizon, GET /agreement: "all the active agreements"; docs/reference/api/agent.md: "an application runs on this node, one
# per application and node". Restarting it is no end of the placement.
import json
import time

from _helpers import DIR, call, end, node, until

open(DIR + "/rules.xml", "w").write(
    '<root><application name="app"><start_sequence>1</start_sequence><programs><program name="app"><identifiers>*</identifiers>'
    "<start_sequence>1</start_sequence></program></programs></application></root>"
)
node(
    "n",
    """[inet_http_server]
port=127.0.0.1:41461
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41461
rules_files=@DIR@/../rules.xml
[rest:api]
port=127.0.0.1:41460
apis=device, agent
[device]
lock_dir=@DIR@/locks
[program:app]
command=/bin/sleep 1000
autostart=false
startsecs=0
""",
)
A = "http://127.0.0.1:41460/"


def active():
    return [a["current_agreement_id"][:6] for a in json.loads(call(A + "agreement")[1])["agreements"]["active"]]


before = until(active) or end(False, "the Master places nothing")
s, b = call(A + "v1/restart", "POST", {"appId": "app"})
time.sleep(2)
now = json.loads(call("http://127.0.0.1:41461/supervisor/getProcessInfo/app")[1])["statename"]
end(
    bool(until(active)),
    f"agreements before /v1/restart: {before}, after: {active()}; restart {s}, the program is {now}",
)
