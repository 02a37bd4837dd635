#!/usr/bin/env python3
# Open Horizon, POST /node: "pattern: the pattern that will be deployed on the node"; docs/reference/api/agent.md: "pattern: a
# stereotype of the node, as the rules mention it".
import json
import os
import subprocess

from _helpers import PROCS, call, end, node, until
from harness import PATIENCE

d = node(
    "n",
    """[inet_http_server]
port=127.0.0.1:41461
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41461
rules_files=@DIR@/rules.xml
cluster_secret=s3cret
[rest:agent]
port=127.0.0.1:41462
apis=agent
[agent]
auto_configure=false
[program:netspeed]
command=/bin/sleep 1000
autostart=false
startsecs=0
""",
)
open(d + "/rules.xml", "w").write(
    '<root><application name="netspeed"><start_sequence>1</start_sequence><programs><program name="netspeed">'
    "<identifiers>pat3</identifiers><start_sequence>1</start_sequence></program></programs></application></root>"
)
A = "http://127.0.0.1:41462"
until(lambda: call(A + "/node")[0] == 200)
PROCS[-1].terminate()
PROCS.pop().wait(PATIENCE)  # once more, with the rules there from the start
PROCS.append(
    subprocess.Popen(
        [os.environ["SUPERVISORD"], "-n", "-c", "supervisord.conf"],
        cwd=d,
        stdout=open(d + "/out", "w"),
        stderr=subprocess.STDOUT,
    )
)
until(lambda: call(A + "/node")[0] == 200)
s, b = call(A + "/node", "POST", {"organization": "supvisors", "pattern": "pat3", "token": "s3cret"})
call(A + "/node/configstate", "PUT", {"state": "configured"})
run = until(
    lambda: json.loads(call("http://127.0.0.1:41461/supervisor/getProcessInfo/netspeed")[1])["statename"] == "RUNNING",
)
why = [line.split(" WARN ")[1].strip() for line in open(d + "/out") if "no resource" in line]
end(bool(run), f"POST /node with pattern pat3 is {s}, the service of pat3 runs: {bool(run)} {why[:1]}")
