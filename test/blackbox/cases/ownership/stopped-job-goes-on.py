#!/usr/bin/env python3
# A user stops a running job under QUORUM with stop_process, the command for the whole cluster. If it says "stopped",
# no run may follow.
# needs: root ip

import time

from harness import PATIENCE
from partition_harness import Net, app, once, prg, rules, wait_until

C = Net(
    programs=once("job", 3, schedule="*/4 * * * * *", stopasgroup="true"),
    rules=rules(app("job", [prg("job", identifiers="n2,n3,n1")], partition_policy="QUORUM")),
)
try:
    C.mark()
    wait_until(lambda: C.activity("start"), PATIENCE, "a run", 0.05)
    time.sleep(0.3)
    status, said = C["n1"].ctl("stop_process", "job")
    time.sleep(1)
    C.mark()
    time.sleep(8)
    runs = [a[3] for a in C.activity("start")]
    assert status or not runs, 'the answer was "%s", and %d runs followed, on %s' % (
        said.strip(),
        len(runs),
        sorted(set(runs)),
    )
finally:
    C.close()
