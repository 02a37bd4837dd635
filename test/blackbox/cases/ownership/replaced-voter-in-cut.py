#!/usr/bin/env python3
# n1 and n3 are out of reach, and still run. A user takes n1 for dead, replaces it by n4 in core_identifiers where he
# can, and restarts these daemons. Only `seize` may give a second copy.
# needs: root ip
# weight: 3
import os
import sys

sys.path.insert(0, os.environ["CONFORMANCE"])
from partition_harness import Net, Timeout, app, prg, pulse, rules, wait_until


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


def edit(node, old, new):
    with open(node.conf) as f:
        text = f.read()
    assert old in text, old
    node.write("supervisord.conf", text.replace(old, new))


def within(seconds, test):
    try:
        return wait_until(test, seconds, period=0.2)
    except Timeout:
        return None


def once_only(C, after):
    pairs = C.twice("db")
    if pairs:
        a, b = pairs[0]
        end(
            False,
            "after %s, db ran on %s (token %s) and on %s (token %s) at once"
            % (after, a.node, a.token, b.node, b.token),
        )
    end(True, "after %s, db never ran twice" % after)


C = Net(
    nodes=("n1", "n2", "n3", "n4"),
    programs=pulse("db"),
    rules=rule("n3,n2"),
    options={"core_identifiers": "n1,n2,n3", "synchro_options": "TIMEOUT", "synchro_timeout": 15},
)
C.wait_run("db", ["n3"])
C.cut(["n1", "n3"])
edit(C["n2"], "autostart=false", "autostart=true")
for nick in "n2", "n4":
    edit(C[nick], "core_identifiers = n1,n2,n3", "core_identifiers = n1,n2,n4")
    C[nick].stop(5)
    C[nick].start()
within(18, lambda: C.twice("db"))
once_only(C, "the replacement of one voter in a cut")
