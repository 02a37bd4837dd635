"""Helpers for the cases about ownership. By default, the program db runs on n2, else n3, else n1."""

import ctypes
import os
import re
import subprocess
import sys
import time

from harness import PATIENCE
from partition_harness import LOGIN, SUPERVISORD, Net, Timeout, app, inside, ip, prg, pulse, rules, wait_until

CLONE_NEWNS = 0x20000
CONTROL = bool(os.environ.get("CONTROL"))

# Killed daemons leave folders in /run, so each case gets its own.
if ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0:
    subprocess.run("mount --make-rprivate / && mount -t tmpfs none /run", shell=True, check=True)


def end(good, text):
    print(("right: " if good else "wrong: ") + " ".join(text.split())[:280])
    sys.exit(0 if good else 1)


def within(seconds, test):
    try:
        return wait_until(test, seconds, period=0.2)
    except Timeout:
        return None


def start_owner(programs):
    """Start a cluster with db under QUORUM, and return it with the run of db on n2."""
    net = Net(programs=programs, rules=rule())
    run = net.wait_run("db", ["n2"])
    time.sleep(1)
    return net, run


def expect_failover(net, after):
    if not within(PATIENCE, lambda: len(net.runs("db")) > 1):
        end(False, "after %s, no other node started db" % after)
    time.sleep(1)
    twice = net.twice("db")
    end(not twice, "after %s, db %s twice" % (after, "ran" if twice else "never ran"))


def expect_fatal(programs):
    net = Net(programs=programs)
    net["n2"].ctl("start", "db")
    wait_until(lambda: "FATAL" in net["n2"].ctl("status", "db")[1], PATIENCE, "FATAL")
    within(PATIENCE, lambda: net["n1"].process("db:db")["statename"] == "FATAL")
    state = net["n1"].process("db:db")["statename"]
    end(state == "FATAL", "db is FATAL on its node, and %s for the cluster" % state)


def rule(nodes="n2,n3,n1", policy="QUORUM"):
    """Return the rules that run db on the first available one of these nodes."""
    return rules(
        app(
            "db",
            [prg("db", identifiers=nodes, start_sequence=1, running_failure_strategy="RESTART_PROCESS")],
            start_sequence=1,
            partition_policy=policy,
        )
    )


def holders(net, address):
    """Return the names of the nodes that have the IP address."""
    return [n.nick for n in net if " %s/" % address in ip("-n", n.space, "-o", "addr")]


def edit(node, old, new):
    """Replace a text in the node's configuration file."""
    with open(node.conf) as f:
        text = f.read()
    assert old in text, old
    node.write("supervisord.conf", text.replace(old, new))


def command(node, *words):
    """Run a subcommand of the daemon in the node's network. It must succeed."""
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
    net = Net(nodes=nodes, programs=pulse("db"), rules=rule_text, start=False, http=LOGIN)
    for node in net:
        with open(node.conf) as f:
            text = f.read()
        node.write(
            "supervisord.conf",
            re.sub(r"(supvisors_list|synchro_options) = .*\n", "", text).replace("localhost", "127.0.0.1"),
        )
    command(net["n1"], "cluster", "init", "--yes")
    net["n1"].start()
    wait_until(lambda: net["n1"].supervisor.getState(), PATIENCE)
    return net


def join(net):
    """Join the other nodes to n1, and wait until all nodes see each other."""
    for node in net.nodes[1:]:
        command(node, "join", net["n1"].ctl("join-token")[1].split()[-1], "--yes")
        node.start()
        time.sleep(1.1)
    wait_until(
        lambda: all(
            [i["statename"] for i in n.supvisors.get_all_instances_info()] == ["RUNNING"] * len(net.nodes) for n in net
        ),
        PATIENCE,
        "a cluster",
    )
    time.sleep(2)


def once_only(net, after):
    """End the case, which passes if db never ran twice at the same time."""
    pairs = net.twice("db")
    if pairs:
        a, b = pairs[0]
        end(
            False,
            "after %s, db ran on %s (token %s) and on %s (token %s) at once"
            % (after, a.node, a.token, b.node, b.token),
        )
    end(True, "after %s, db never ran twice" % after)


def front(trigger, what):
    """n1 keeps a file with the endpoints of db, which runs on n2 all the time."""
    net = Net(programs={"n2": pulse("db", service="db:5432")}, rules=rule("n2", "KEEP"), start=False)
    n1 = net["n1"]
    n1.write("u.tmpl", '{{range service "db"}}{{.Address}}{{else}}none{{end}}')
    with open(n1.conf, "a") as f:
        f.write("[template:u]\nsource=%(here)s/u.tmpl\ntarget=%(here)s/u.conf\n")
    for node in net:
        node.start()

    def text():
        with open(os.path.join(n1.dir, "u.conf")) as f:
            return f.read()

    empty = 0
    for _ in range(3):
        net.wait_operation()
        wait_until(lambda: text() == "10.77.0.2", PATIENCE, "the file")
        time.sleep(1)
        if not CONTROL:
            trigger(n1)
        seen, until = set(), time.monotonic() + 4
        while time.monotonic() < until:
            seen.add(text())
            time.sleep(0.005)
        empty += "none" in seen
    assert len(net.runs("db")) == 1, "db was restarted"
    end(
        not empty,
        "in %d of 3 %s, the file of a template lost the endpoint of a program that ran all the time" % (empty, what),
    )
