#!/usr/bin/env python3
# 001: "Commands sent through the proxy can specify an appId to send the request to all devices in an application", here
# POST /v1/apps/:appId/start. docs/reference/api/device.md: "start leaves alone what runs on another node". An application of one
# process must run once afterwards.
import json
import time

from _helpers import DIR, call, end, node, until

open(DIR + "/rules.xml", "w").write(
    '<root><application name="web"><start_sequence>1</start_sequence><programs><program name="front">'
    "<identifiers>*</identifiers><start_sequence>1</start_sequence></program></programs></application></root>"
)
for i in (1, 2, 3):
    node(
        f"n{i}",
        f"""[inet_http_server]
port=127.0.0.1:4146{i}
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41461,127.0.0.1:41462,127.0.0.1:41463
rules_files=@DIR@/../rules.xml
synchro_options=LIST
cluster_secret=s3cret
[rest:device]
port=127.0.0.1:4147{i}
apis=device
[device]
allow=fleet
app_ids=web:1002
lock_dir=@DIR@/locks
[program:front]
command=/bin/sleep 1000
autostart=false
[group:web]
programs=front
""",
    )
S = "http://127.0.0.1:41461/supvisors/"


def get(p):
    return json.loads(call(S + p)[1])


def where():
    return get("process_info/web:front")[0]["identifiers"]


def state():
    return get("supvisors_state")["fsm_statename"]


until(lambda: state() == "OPERATION" and len(where()) == 1) or end(False, "the cluster does not begin")
D = "http://127.0.0.1:41471/supervisor/v1/apps/1002/"
for n in range(1, 13):  # the nodes race: it takes a few rounds
    call(D + "stop", "POST", {"appId": 1002})
    until(lambda: not where())
    s, b = call(D + "start", "POST", {"appId": 1002})
    until(where)
    time.sleep(1)
    w = where()
    if len(w) > 1:
        break
time.sleep(2)
f = state()
end(
    len(w) == 1 and f == "OPERATION",
    f"round {n} of start for all nodes of the application: {s}, web:front runs on {len(w)} nodes, the cluster is in {f}",
)
