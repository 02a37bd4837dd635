#!/usr/bin/env python3
# A program is called disk%. "tail -f" must follow its log, as with Supervisor.
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from dashboard._helpers import C, ctl, d, end, node, procs, until

from harness import read

P = 41870
node("n1", P, '[program:disk%%]\ncommand=/bin/sh -c "while :; do echo hello; sleep 0.3; done"\n')
until(lambda: "RUNNING" in ctl("n1", "status"))
name = ctl("n1", "status").split()[0]
with open(d + "/out", "w") as out:
    procs.append(subprocess.Popen([C, "-c", d + "/n1/s.conf", "tail", "-f", name], stdout=out, stderr=out))
until(lambda: "hello" in read(d + "/out") or procs[-1].poll() is not None)
text = read(d + "/out")
end("hello" in text, f"tail -f {name}: {text.strip().splitlines()[-1].replace(d, '')}")
