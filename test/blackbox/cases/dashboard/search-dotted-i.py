#!/usr/bin/env python3
# The log has a line with a Turkish capital I with a dot. Whoever searches for the very word must find it.
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request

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


P = 41845
word = "\u0130stanbul"
open(d + "/p.sh", "w").write(f"echo order from {word}; exec sleep 1000\n")
node("n1", P, f"[program:shop]\ncommand=/bin/sh {d}/p.sh\n")
until(lambda: "RUNNING" in ctl("n1", "status"))
until(lambda: "order" in ctl("n1", "tail", "shop"))


def find(text):
    return len(
        json.loads(
            urllib.request.urlopen(
                f"http://127.0.0.1:{P}/ui/api/log/search?"
                + urllib.parse.urlencode({"process": "shop", "channel": "stdout", "text": text})
            )
            .read()
            .splitlines()[-1]
        )["lines"]
    )


end(find(word) == 1, f'"{word}" is found in {find(word)} lines, "stanbul" in {find("stanbul")}')
