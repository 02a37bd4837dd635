#!/usr/bin/env python3
# A node with the device or agent API is started again while its disk is full: its programs must run, as they do without
# [rest:...].
import os
import shutil
import subprocess
import sys
import tempfile
import time
import xmlrpc.client

from harness import PATIENCE

D = os.environ["SUPERVISORD"]
d = tempfile.mkdtemp()
m = d + "/disk"
os.mkdir(m)
P = 41740
subprocess.check_call(["mount", "-t", "tmpfs", "-o", "size=2m", "tmpfs", m])
open(d + "/s.conf", "w").write(f"""[supervisord]
logfile={d}/log
pidfile={m}/s.pid
[inet_http_server]
port=127.0.0.1:{P}
[rpcinterface:supervisor]
supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface
[rest:agent]
port=127.0.0.1:{P + 1}
apis=agent
[program:a]
command=/bin/sleep 1000
stdout_logfile=NONE
stderr_logfile=NONE
startsecs=0
""")


def go():
    p = subprocess.Popen([D, "-n", "-c", d + "/s.conf"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    s = None
    for _ in range(PATIENCE * 10):
        time.sleep(0.1)
        if p.poll() is not None:
            break
        try:
            s = xmlrpc.client.ServerProxy(f"http://127.0.0.1:{P}").supervisor.getProcessInfo("a")["statename"]
            if s == "RUNNING":
                break
        except Exception:
            pass
    code = p.poll()
    if code is None:
        p.terminate()
        p.wait()
    return s, code


try:
    first = go()
    try:
        with open(m + "/fill", "wb", buffering=0) as f:
            while True:
                f.write(b"x" * 512)
    except OSError:
        pass
    again = go()
    last = open(d + "/log").read().strip().splitlines()[-1][:150]
finally:
    subprocess.call(["umount", m])
    shutil.rmtree(d)
ok = again[0] == "RUNNING"
print("right: the program runs on a full disk" if ok else f"wrong: before {first}, on the full disk {again}: {last}")
sys.exit(not ok)
