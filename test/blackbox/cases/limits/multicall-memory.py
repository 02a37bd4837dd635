#!/usr/bin/env python3
# One call of 90 kB (system.multicall of 400 getAllProcessInfo, 1,000 programs) to a daemon that may take 3 GiB of
# address space: it must be answered or refused, and the daemon must go on.
# heavy
import http.client
import os
import resource
import shutil
import subprocess
import sys
import tempfile
import time

from harness import wait_listening

D = os.environ["SUPERVISORD"]
d = tempfile.mkdtemp()
P = 41767
open(d + "/s.conf", "w").write(f"""[supervisord]
logfile={d}/log
pidfile={d}/s.pid
[inet_http_server]
port=127.0.0.1:{P}
[rpcinterface:supervisor]
supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface
[program:p]
command=/bin/true
numprocs=1000
process_name=p%(process_num)04d
autostart=false
stdout_logfile=NONE
stderr_logfile=NONE
""")
gb = int(os.environ.get("GB", 3))
out = open(d + "/out", "w")
p = subprocess.Popen(
    [D, "-n", "-c", d + "/s.conf"],
    stdout=out,
    stderr=out,
    preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (gb << 30, gb << 30)),
)
call = "<value><struct><member><name>methodName</name><value><string>supervisor.getAllProcessInfo</string></value></member><member><name>params</name><value><array><data></data></array></value></member></struct></value>"
try:
    wait_listening(P)
    c = http.client.HTTPConnection("127.0.0.1", P, timeout=60)
    n = 0
    t = time.time()
    try:
        c.request(
            "POST",
            "/RPC2",
            '<?xml version="1.0"?><methodCall><methodName>system.multicall</methodName><params><param><value><array><data>'
            + call * 400
            + "</data></array></value></param></params></methodCall>",
        )
        r = c.getresponse()
        said = str(r.status)
        while b := r.read(1 << 20):
            n += len(b)
    except Exception as e:
        said = type(e).__name__
    time.sleep(1)
    gone = p.poll()
    top = (
        ""
        if gone is not None
        else [line.split()[1] for line in open(f"/proc/{p.pid}/status") if line.startswith("VmHWM")][0]
    )
    why = [
        line.strip() for line in open(d + "/out", errors="replace") if "fatal error" in line or "out of memory" in line
    ][:1]
finally:
    if p.poll() is None:
        p.terminate()
        p.wait()
    shutil.rmtree(d)
ok = gone is None and int(top) < 300 << 10
print(
    f"{'right' if ok else 'wrong'}: {said}, {n >> 20} MiB in {time.time() - t:.0f} s; "
    + (f"peak {int(top) >> 10} MiB" if gone is None else f"the daemon is gone ({gone}) {why}")
)
sys.exit(not ok)
