#!/usr/bin/env python3
# A daemon that starts again must not replace a good file by an empty one before it has heard its peers.
# CONTROL=1 leaves the trigger out.
# needs: root ip
import os
import sys

sys.path.insert(0, os.environ["CONFORMANCE"])
import time

from harness import PATIENCE
from partition_harness import Net, app, prg, pulse, rules, wait_until

CONTROL = bool(os.environ.get("CONTROL"))


def end(good, text):
    print(("right: " if good else "wrong: ") + " ".join(text.split())[:280])
    sys.exit(0 if good else 1)


def rule(nodes="n2,n3,n1", policy="QUORUM"):
    return rules(
        app(
            "db",
            [prg("db", identifiers=nodes, start_sequence=1, running_failure_strategy="RESTART_PROCESS")],
            start_sequence=1,
            partition_policy=policy,
        )
    )


def front(trigger, what):
    """n1 keeps a file with the endpoints of db, which runs on n2 all the time."""
    C = Net(programs={"n2": pulse("db", service="db:5432")}, rules=rule("n2", "KEEP"), start=False)
    n1 = C["n1"]
    n1.write("u.tmpl", '{{range service "db"}}{{.Address}}{{else}}none{{end}}')
    with open(n1.conf, "a") as f:
        f.write("[template:u]\nsource=%(here)s/u.tmpl\ntarget=%(here)s/u.conf\n")
    for node in C:
        node.start()

    def text():
        with open(os.path.join(n1.dir, "u.conf")) as f:
            return f.read()

    empty = 0
    for _ in range(3):
        C.wait_operation()
        wait_until(lambda: text() == "10.77.0.2", PATIENCE, "the file")
        time.sleep(1)
        if not CONTROL:
            trigger(n1)
        seen, until = set(), time.monotonic() + 4
        while time.monotonic() < until:
            seen.add(text())
            time.sleep(0.005)
        empty += "none" in seen
    assert len(C.runs("db")) == 1, "db was restarted"
    end(
        not empty,
        "in %d of 3 %s, the file of a template lost the endpoint of a program that ran all the time" % (empty, what),
    )


front(lambda node: (node.kill(), node.start()), "starts of the daemon")
