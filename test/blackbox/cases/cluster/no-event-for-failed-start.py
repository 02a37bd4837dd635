#!/usr/bin/python3
"""A start that finds no node must be told by the event interface: an 'event' with state 200 for the program, and after
each 'process' message an 'application' message, as Supvisors 0.19 does.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from xmlrpc.client import Fault, ServerProxy

import zmq

from harness import PATIENCE

PORT = 41353
d = tempfile.mkdtemp()
open(
    d + "/rules.xml", "w"
).write("""<root><application name="app"><starting_failure_strategy>CONTINUE</starting_failure_strategy>
<programs><program name="up"><start_sequence>1</start_sequence></program>
<program name="lost"><identifiers>elsewhere</identifiers><start_sequence>2</start_sequence></program></programs></application></root>""")
open(d + "/c.conf", "w").write(f"""[inet_http_server]
port=127.0.0.1:{PORT}
[supervisord]
logfile={d}/d.log
pidfile={d}/d.pid
childlogdir={d}
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:{PORT}
rules_files={d}/rules.xml
synchro_options=LIST
event_link=ZMQ
event_port={PORT + 1}
[program:up]
command=sleep 1000
autostart=false
startsecs=0
[program:lost]
command=sleep 1000
autostart=false
[group:app]
programs=up,lost
""")
daemon = subprocess.Popen([os.environ["SUPERVISORD"], "-n", "-s", "-c", d + "/c.conf"], stdout=subprocess.DEVNULL)
seen = []
try:
    s = ServerProxy(f"http://127.0.0.1:{PORT}")
    for _ in range(PATIENCE * 10):
        try:
            if s.supvisors.get_supvisors_state()["fsm_statename"] == "OPERATION":
                break
        except (OSError, Fault):
            pass
        time.sleep(0.1)
    sub = zmq.Context().socket(zmq.SUB)
    sub.setsockopt(zmq.LINGER, 0)
    for header in (b"event", b"process", b"application"):
        sub.setsockopt(zmq.SUBSCRIBE, header)
    handshake = sub.get_monitor_socket(zmq.EVENT_HANDSHAKE_SUCCEEDED)
    sub.connect(f"tcp://127.0.0.1:{PORT + 1}")
    if not handshake.poll(PATIENCE * 1000):
        raise TimeoutError("the event port does not answer")
    time.sleep(0.5)
    s.supvisors.start_application(0, "app", True)
    while sub.poll(3000 if any(body.get("state") == 200 for _, body in seen) else PATIENCE * 1000):
        header, body = sub.recv_multipart()
        seen.append((header.decode(), json.loads(body)))
finally:
    daemon.terminate()
    daemon.wait()
    shutil.rmtree(d)
fatal = [b for h, b in seen if h == "event" and b["name"] == "lost" and b["state"] == 200]
count = {h: sum(1 for x, _ in seen if x == h) for h in ("process", "application")}
if fatal and count["process"] == count["application"]:
    print("ok: the failed start is told")
    sys.exit(0)
print(
    f"wrong: {len(fatal)} events with state 200 for app:lost; {count['process']} process messages, {count['application']} application messages"
)
sys.exit(1)
