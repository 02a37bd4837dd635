#!/usr/bin/env -S python3 -B
"""After a power cut, one of three hosts returns. It serves, and its commands name the missing members.

When those are removed, the cluster of one server passes doctor.
"""

import re

from hosts import cluster, right, wait, wrong
from probes import WEB, app, runs

a, b, c = cluster()
a.must(app("v1", WEB))
for host in (a, b, c):
    host.off()
a.boot()
wait(lambda: a.sees(1) and runs("web", 3), "the survivor to run all replicas")
for command in ("doctor", "status --nodes all", "drain n2 n3"):
    status, text = a.ctl(command)
    if status == 0 or "n2" not in text or "n3" not in text:
        wrong(f"two of three hosts are off, and {command} ends with {status}: {text}")

a.must("remove-node n2 n3")
a.must(app("v2", WEB + "[program:report]\ncommand=./probe job 0\nschedule=@daily\n"))
# Other findings depend on the machine that runs the case.
wait(lambda: not re.search(r"\((majority|ports|lost)\)", a.ctl("doctor").text), "doctor to accept a single server")
right("the survivor knows its members")
