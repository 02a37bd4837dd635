#!/usr/bin/env python3
# A user saves the first node right after `cluster init`, adds two nodes, and later restores that backup on a host whose
# network is not up yet.
# needs: root ip
# weight: 5
import os
import re
import subprocess
import sys
import time

sys.path.insert(0, os.environ["CONFORMANCE"])
from harness import PATIENCE
from partition_harness import LOGIN, SUPERVISORD, Net, Timeout, app, inside, prg, pulse, rules, wait_until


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


def command(node, *words):
    with inside(node.space):
        done = subprocess.run(
            [SUPERVISORD, *words, "-c", node.conf],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=30,
        )
    assert done.returncode == 0, done.stdout


def identity(nodes, rule_text):
    """Nodes with certificates, as in "Create a cluster". Only the first one runs."""
    C = Net(nodes=nodes, programs=pulse("db"), rules=rule_text, start=False, http=LOGIN)
    for node in C:
        with open(node.conf) as f:
            text = f.read()
        node.write(
            "supervisord.conf",
            re.sub(r"(supvisors_list|synchro_options) = .*\n", "", text).replace("localhost", "127.0.0.1"),
        )
    command(C["n1"], "cluster", "init", "--yes")
    C["n1"].start()
    wait_until(lambda: C["n1"].supervisor.getState(), PATIENCE)
    return C


def join(C):
    for node in C.nodes[1:]:
        command(node, "join", C["n1"].ctl("join-token")[1].split()[-1], "--yes")
        node.start()
        time.sleep(1.1)
    wait_until(
        lambda: all(
            [i["statename"] for i in n.supvisors.get_all_instances_info()] == ["RUNNING"] * len(C.nodes) for n in C
        ),
        PATIENCE,
        "a cluster",
    )
    time.sleep(2)


C = identity(("n1", "n2", "n3"), rule())
n1, backup = C["n1"], os.path.join(C.dir, "n1.tar.gz")
C.wait_run("db", ["n1"])
n1.ctl("backup", backup)
join(C)
n1.stop()
C.wait_run("db", ["n2", "n3"])
time.sleep(3)
command(n1, "restore", backup)
C.cut(["n1"])
n1.start()
within(16, lambda: C.twice("db"))
once_only(C, "the restore of an old backup")
