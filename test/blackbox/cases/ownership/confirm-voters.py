#!/usr/bin/env python3
# A user restores a single daemon. The process under QUORUM waits, doctor and why name confirm-voters, and that command
# starts it.
# needs: root ip
import os
import re
import subprocess
import sys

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
