#!/usr/bin/env python3
# After a power cut, one old compressed log is full of zeros. The logs of all other programs must still be shown.
import os
import shutil
import subprocess
import sys
import tempfile
import time

from harness import PATIENCE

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


P = 41855
node(
    "n1",
    P,
    '[program:a]\ncommand=/bin/sh -c "echo one; exec sleep 1000"\nstdout_logfile=@/a.log\n[program:b]\ncommand=/bin/sh -c "echo two; exec sleep 1000"\n',
)
until(lambda: ctl("n1", "status").count("RUNNING") == 2)
until(lambda: "one" in ctl("n1", "tail", "a") and "two" in ctl("n1", "tail", "b"))
open(d + "/n1/a.log.1.gz", "wb").write(bytes(300))
text = ctl("n1", "logs")
end("two" in text and "one" in text, "logs: " + " | ".join(text.strip().splitlines()))
