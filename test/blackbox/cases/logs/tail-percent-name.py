#!/usr/bin/env python3
# A program is called disk%. "tail -f" must follow its log, as with Supervisor.
import os
import shutil
import subprocess
import sys
import tempfile
import time

from harness import PATIENCE, read

D, C = os.environ["SUPERVISORD"], os.environ["SUPERVISORCTL"]
d = tempfile.mkdtemp(prefix="case-")
procs = []


def node(name, port, programs, section=""):
    f = f"{d}/{name}"
    os.makedirs(f, exist_ok=True)
    open(f + "/s.conf", "w").write(
        f"[unix_http_server]\nfile={f}/sock\n[inet_http_server]\nport=127.0.0.1:{port}\n[supervisord]\nlogfile={f}/log\npidfile={f}/pid\nchildlogdir={f}\nidentifier={name}\n"
        f"[rpcinterface:supervisor]\nsupervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface\n[supervisorctl]\nserverurl=unix://{f}/sock\n{section}{programs}".replace(
            "@", f
        )
    )
    procs.append(subprocess.Popen([D, "-n", "-c", f + "/s.conf"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))


def ctl(name, *words):
    return subprocess.run([C, "-c", f"{d}/{name}/s.conf", *words], capture_output=True, text=True).stdout


def end(ok, text):
    for p in reversed(procs):
        p.terminate()
    for p in procs:
        try:
            p.wait(20)
        except subprocess.TimeoutExpired:
            p.kill()
    shutil.rmtree(d, ignore_errors=True)
    print(("right: " if ok else "wrong: ") + text)
    sys.exit(not ok)


def until(f, seconds=PATIENCE):
    stop = time.time() + seconds
    while not (v := f()) and time.time() < stop:
        time.sleep(0.2)
    return v


P = 41870
node("n1", P, '[program:disk%%]\ncommand=/bin/sh -c "while :; do echo hello; sleep 0.3; done"\n')
until(lambda: "RUNNING" in ctl("n1", "status"))
name = ctl("n1", "status").split()[0]
with open(d + "/out", "w") as out:
    procs.append(subprocess.Popen([C, "-c", d + "/n1/s.conf", "tail", "-f", name], stdout=out, stderr=out))
until(lambda: "hello" in read(d + "/out") or procs[-1].poll() is not None)
text = read(d + "/out")
end("hello" in text, f"tail -f {name}: {text.strip().splitlines()[-1].replace(d, '')}")
