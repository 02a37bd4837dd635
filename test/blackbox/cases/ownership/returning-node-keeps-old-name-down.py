#!/usr/bin/env python3
# n3 runs an exclusive program, and is cut off while a set renames that program. When n3 returns, the lease of the old
# name is free. n3 must not take it, even if it cannot install the new set.
# needs: root ip
# weight: 3

import os
import subprocess

from _owner import end, within
from harness import PATIENCE
from partition_harness import LOGIN, Net

net = Net(daemon=["fleet=true"], http=LOGIN, options={"cluster_secret": "the-secret-of-this-case"})
n1, n3 = net["n1"], net["n3"]
folder = os.path.join(net.dir, "set")
os.mkdir(folder)


def apply(name, node, *flags):
    with open(os.path.join(folder, "a.conf"), "w") as f:
        f.write(
            f"[program:{name}]\ncommand={net[node].dir}/pulse.py {name}\nreplicas=1\nexclusive=true\nnodes={node}\n"
        )
    status, said = n1.ctl("apply", "--yes", "--soak", "0", *flags, folder)
    if status != 0:
        end(False, f"the set with {name} fails: {said}")
    net.wait_run(name, [node])


def await_reason(text):
    if not within(PATIENCE, lambda: text in n3.ctl("why", "ledger:ledger_0")[1] or len(net.runs("ledger")) > 1):
        end(False, f"n3 does not say '{text}': " + n3.ctl("why", "ledger:ledger_0")[1])
    if len(net.runs("ledger")) > 1:
        end(False, "n3 has started the old program beside its successor")


apply("ledger", "n3")
net.cut(["n3"])
await_reason("no majority")
within(PATIENCE, lambda: [i["statename"] for i in n1.supvisors.get_all_instances_info()].count("RUNNING") == 2)
apply("books", "n1", "--without-missing")

# A folder in the place of the pointer file makes the catch-up fail.
blocker = (
    subprocess.check_output(["find", n3.dir, "-path", "*/sets/main", "-type", "d"], text=True).strip() + "/proposed"
)
os.makedirs(blocker + "/full")
net.heal()
await_reason("may have replaced the program")
subprocess.run(["rm", "-r", blocker], check=True)
n3.ctl("reread")
if not within(PATIENCE, lambda: n3.ctl("fleet")[0] == 0):
    end(False, "n3 does not catch up: " + n3.ctl("fleet")[1])
end(len(net.runs("ledger")) == 1 and len(net.runs("books")) == 1, "only the successor has run since the cut")
