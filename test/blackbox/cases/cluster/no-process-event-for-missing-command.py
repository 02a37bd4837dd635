#!/usr/bin/python3
"""A start fails for the second time because the command does not exist. The event interface must send a 'process'
message with the state FATAL, as Supvisors 0.19 does.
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

PORT = 31961
d = tempfile.mkdtemp()
open(d + "/c.conf", "w").write(f"""[inet_http_server]
port=127.0.0.1:{PORT}
[supervisord]
logfile={d}/d.log
pidfile={d}/d.pid
childlogdir={d}
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:{PORT}
synchro_options=LIST
event_link=ZMQ
event_port={PORT + 1}
[program:ghost]
command=/no/such/file
autostart=false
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
    try:
        s.supvisors.start_process("LOCAL", "ghost")
    except Fault:
        pass
    time.sleep(1)
    sub = zmq.Context().socket(zmq.SUB)
    sub.setsockopt(zmq.LINGER, 0)
    for header in (b"event", b"process"):
        sub.setsockopt(zmq.SUBSCRIBE, header)
    handshake = sub.get_monitor_socket(zmq.EVENT_HANDSHAKE_SUCCEEDED)
    sub.connect(f"tcp://127.0.0.1:{PORT + 1}")
    if not handshake.poll(PATIENCE * 1000):
        raise TimeoutError("the event port does not answer")
    time.sleep(1)
    try:
        s.supvisors.start_process("LOCAL", "ghost")
    except Fault:
        pass
    while ("process", "FATAL") not in seen and sub.poll(PATIENCE * 1000):
        header, body = sub.recv_multipart()
        body = json.loads(body)
        seen.append((header.decode(), body.get("statename") or body.get("state")))
finally:
    daemon.terminate()
    daemon.wait()
    shutil.rmtree(d)
good = ("process", "FATAL") in seen
print(f"{'right' if good else 'wrong'}: the subscriber got {seen}")
sys.exit(not good)
