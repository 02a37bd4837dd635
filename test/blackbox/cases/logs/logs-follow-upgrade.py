#!/usr/bin/env python3
# "logs -f -n 0" shows what comes, and nothing old. An upgrade of the daemon must not change that: alarms may hang on
# the output.
import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from dashboard._helpers import C, ctl, d, end, node, procs, until

P = 41850
node("n1", P, '[program:job]\ncommand=/bin/sh -c "echo ERROR of yesterday; exec sleep 1000"\n')
until(lambda: "RUNNING" in ctl("n1", "status"))
until(lambda: "yesterday" in ctl("n1", "tail", "job"))
out = open(d + "/out", "w")
procs.append(subprocess.Popen([C, "-c", d + "/n1/s.conf", "logs", "-f", "-n", "0", "job"], stdout=out))
time.sleep(2)
before = open(d + "/out").read()
ctl("n1", "upgrade")
time.sleep(4)
after = open(d + "/out").read()
end(before == after == "", f"before the upgrade {before!r}, after it {after!r}")
