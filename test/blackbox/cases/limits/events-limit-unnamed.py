#!/usr/bin/env python3
# The 257th client of /events is refused. The answer must name the limit.
import contextlib
import http.client
import os
import subprocess
import sys
import tempfile
import time

PORT = 41746
CONFIG = """[supervisord]
logfile=%(here)s/log
pidfile=%(here)s/pid
[inet_http_server]
port=127.0.0.1:{port}
[rpcinterface:supervisor]
supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface
"""


def follow(stack):
    """Opens a stream of events, and waits for a daemon that does not listen yet."""
    deadline = time.monotonic() + 20
    while True:
        client = http.client.HTTPConnection("127.0.0.1", PORT, timeout=20)
        try:
            client.request("GET", "/events")
            return stack.enter_context(client.getresponse()), client
        except ConnectionRefusedError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


with contextlib.ExitStack() as stack:
    path = stack.enter_context(tempfile.TemporaryDirectory()) + "/s.conf"
    with open(path, "w") as file:
        file.write(CONFIG.format(port=PORT))
    daemon = subprocess.Popen([os.environ["SUPERVISORD"], "-n", "-c", path], stdout=subprocess.DEVNULL)
    stack.callback(daemon.wait)
    stack.callback(daemon.terminate)
    streams = [follow(stack) for _ in range(257)]
    last, _ = streams[-1]
    said = last.read().decode().strip() if last.status == 503 else ""
ok = "256" in said
print(f"{'right' if ok else 'wrong'}: client 257 gets {last.status} {said}")
sys.exit(not ok)
