#!/usr/bin/env python3
# Eight clients read a whole log of 70 MB at once: the daemon must stay below 512 MiB.
# heavy
import http.client
import os
import shutil
import subprocess
import sys
import tempfile
import threading

from harness import wait_listening

D = os.environ["SUPERVISORD"]
d = tempfile.mkdtemp()
P = 41744
open(d + "/b.log", "wb").write(b"a line of a log that has the usual length, more or less\n" * 1_300_000)
open(d + "/s.conf", "w").write(f"""[supervisord]
logfile={d}/log
pidfile={d}/s.pid
[inet_http_server]
port=127.0.0.1:{P}
[rpcinterface:supervisor]
supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface
[program:b]
command=/bin/sleep 1000
autostart=false
stdout_logfile={d}/b.log
stderr_logfile=NONE
""")
p = subprocess.Popen([D, "-n", "-c", d + "/s.conf"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def v(t, x):
    return f"<param><value><{t}>{x}</{t}></value></param>"


def read():
    c = http.client.HTTPConnection("127.0.0.1", P, timeout=120)
    c.request(
        "POST",
        "/RPC2",
        '<?xml version="1.0"?><methodCall><methodName>supervisor.readProcessStdoutLog</methodName><params>'
        + v("string", "b")
        + v("int", 0) * 2
        + "</params></methodCall>",
    )
    r = c.getresponse()
    while r.read(1 << 20):
        pass


def rss(k):
    return int([line for line in open(f"/proc/{p.pid}/status") if line.startswith(k)][0].split()[1]) // 1024


try:
    wait_listening(P)
    t = [threading.Thread(target=read) for _ in range(8)]
    [x.start() for x in t]
    [x.join() for x in t]
    top = rss("VmHWM")
finally:
    p.terminate()
    p.wait()
    shutil.rmtree(d)
ok = top < 512
print(f"{'right' if ok else 'wrong'}: 8 readers of 64 MiB: {top} MiB at most")
sys.exit(not ok)
