#!/usr/bin/env python3
# 003 DELETE /node answers 204. Here on a node that runs nothing, while two other nodes are in a conflict that waits for
# its user (the default strategy).
import json
import time

from _helpers import DIR, call, end, node, until

open(DIR + "/rules.xml", "w").write(
    '<root><application name="front"><programs><program name="front"/></programs></application></root>'
)
for i in (1, 2, 3):
    node(
        f"n{i}",
        f"""[inet_http_server]
port=127.0.0.1:4146{i}
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41461,127.0.0.1:41462,127.0.0.1:41463
synchro_options=LIST
rules_files=@DIR@/../rules.xml
cluster_secret=s3cret
[rest:agent]
port=127.0.0.1:4147{i}
apis=agent
[agent]
quiesce_timeout=10
[program:front]
command=/bin/sleep 1000
autostart=false
startsecs=0
""",
    )


def state():
    return json.loads(call("http://127.0.0.1:41463/supvisors/supvisors_state")[1])["fsm_statename"]


until(lambda: state() == "OPERATION") or end(False, "the cluster does not begin")
for i in (1, 2):
    call(f"http://127.0.0.1:4146{i}/supervisor/startProcess/front", "POST")
until(lambda: state() == "CONCILIATION") or end(False, "there is no conflict")
t = time.time()
s, b = call("http://127.0.0.1:41473/node?block=true", "DELETE")
t = time.time() - t
end(
    s == 204 and t < 8,
    f"DELETE /node of an idle node during a conflict elsewhere: {s} {b!r} after {t:.0f} s (quiesce_timeout=10, 300 by default)",
)
