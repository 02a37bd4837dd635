#!/usr/bin/env python3
# A call of 17 MiB, which Supervisor takes: a client of Python must be told that it is too large, and how large it may
# be.
import os
import shutil
import subprocess
import sys
import tempfile
import xmlrpc.client

from harness import wait_listening

D = os.environ["SUPERVISORD"]
d = tempfile.mkdtemp()
P = 41746


def start(programs=""):
    open(d + "/s.conf", "w").write(
        f"[supervisord]\nlogfile={d}/log\npidfile={d}/s.pid\n[inet_http_server]\nport=127.0.0.1:{P}\n[rpcinterface:supervisor]\nsupervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface\n[supervisorctl]\nserverurl=http://127.0.0.1:{P}\n"
        + programs
    )
    p = subprocess.Popen([D, "-n", "-c", d + "/s.conf"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    wait_listening(P)
    return p


p = start()
try:
    try:
        xmlrpc.client.ServerProxy(f"http://127.0.0.1:{P}").supervisor.sendRemoteCommEvent("x", "y" * (17 << 20))
        said = "accepted"
    except Exception as e:
        said = repr(e)[:150]
finally:
    p.terminate()
    p.wait()
    shutil.rmtree(d)
ok = said == "<Fault 2: 'INCORRECT_PARAMETERS: the call is too large: the limit is 16 MiB'>"
print(f"{'right' if ok else 'wrong'}: a call of 17 MiB: {said}")
sys.exit(not ok)
