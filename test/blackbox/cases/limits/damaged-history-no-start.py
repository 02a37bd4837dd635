#!/usr/bin/env python3
# definitions.json holds former configurations, a history: damaged, it must not keep the node from starting.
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
P = 41742
open(d + "/s.conf", "w").write(f"""[supervisord]
logfile={d}/log
pidfile={d}/s.pid
[inet_http_server]
port=127.0.0.1:{P}
[rpcinterface:supervisor]
supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:{P}
synchro_options=LIST
disabilities_file={d}/disabilities.json
[rest:agent]
port=127.0.0.1:41743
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
            r = xmlrpc.client.ServerProxy(f"http://127.0.0.1:{P}")
            s = r.supervisor.getProcessInfo("a")["statename"]
            if s == "RUNNING":
                r.supvisors.disable("nosuch", False) if 0 else None
                break
        except Exception:
            pass
    code = p.poll()
    if code is None:
        p.terminate()
        p.wait()
    return s or f"exit {code}"


try:
    first = go()
    f = d + "/s.state/definitions.json"
    open(f, "w").close()
    tries = [go() for _ in range(2)]
    log = [
        line[24:] for line in open(d + "/log").read().splitlines() if "s.state/definitions.json".split("/")[-1] in line
    ]
finally:
    shutil.rmtree(d)
ok = tries[0] == "RUNNING"
print(
    "right: starts with an empty s.state/definitions.json"
    if ok
    else f"wrong: first start {first}, with an empty s.state/definitions.json: {tries}: {log[-1][:140] if log else ''}"
)
sys.exit(not ok)
