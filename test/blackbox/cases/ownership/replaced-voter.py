#!/usr/bin/env python3
# A user replaces the voter n1 by n4 in core_identifiers on all nodes, and reloads one daemon after the other, as
# `reread` and `doctor` ask. The network is well. The process under QUORUM must not get a second owner.
# needs: root ip
# weight: 3
import os
import sys
import time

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
    options={"core_identifiers": "n1,n2,n3"},
    start=False,
)
for node in C:  # n1 is first, so it leads the voters
    node.start()
    time.sleep(0.7 if node.nick == "n1" else 0)
C.wait_operation()
C.wait_run("db", ["n3"])
for node in C:
    edit(node, "core_identifiers = n1,n2,n3", "core_identifiers = n2,n3,n4")
edit(C["n2"], "autostart=false", "autostart=true")  # the default; such a start "is refused, and names the owner"
for nick in "n4", "n2":
    C[nick].ctl("reload")
    time.sleep(3)
within(15, lambda: C.twice("db"))
once_only(C, "the replacement of one voter")
