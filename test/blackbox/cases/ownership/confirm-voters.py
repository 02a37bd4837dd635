#!/usr/bin/env python3
# A user restores a single daemon. The process under QUORUM waits, doctor and why name confirm-voters, and that command
# starts it.
# needs: root ip
import os

from _owner import command, end, identity, rule, within
from harness import PATIENCE

C = identity(("n1",), rule("n1"))
n1, backup = C["n1"], os.path.join(C.dir, "n1.tar.gz")
C.wait_run("db", ["n1"])
n1.ctl("backup", backup)
n1.stop()
command(n1, "restore", backup)
n1.start()
for words in ["doctor"], ["why", "db"]:
    if not within(PATIENCE, lambda words=words: "confirm-voters" in n1.ctl(*words)[1]):
        end(False, "the way out is not named: " + n1.ctl(*words)[1])
if C.running("db"):
    end(False, "db runs without a confirmation")
said = n1.ctl("confirm-voters", "--yes")[1]
end(within(PATIENCE, lambda: C.running("db")), "after the confirmation: " + said + n1.ctl("why", "db")[1])
