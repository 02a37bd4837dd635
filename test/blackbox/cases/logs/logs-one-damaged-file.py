#!/usr/bin/env python3
# After a power cut, one old compressed log is full of zeros. The logs of all other programs must still be shown.
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from dashboard._helpers import ctl, d, end, node, until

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
