#!/usr/bin/env python3
# A program runs on three nodes without rules. The pages count all its copies, and show nothing about rules.
# heavy
import re

from _helpers import Page, ctl, end, node, until, untried

PORT = 33530
NODES = (1, 2, 3)

members = ",".join(f"<n{i}>127.0.0.1:{PORT + i}" for i in NODES)
section = f"[rpcinterface:supvisors]\nsynchro_options=LIST\nsupvisors_list={members}\n"
for i in NODES:
    node(f"n{i}", PORT + i, "[program:web]\ncommand=sleep 1000\n", section)
if not until(lambda: "OPERATION" in ctl("n1", "sstate")):
    untried("the cluster is not complete")
page = Page(f"http://127.0.0.1:{PORT + 1}/ui/processes")


def text(selector: str) -> str:
    return " ".join((page.js(f"document.querySelector('{selector}')?.innerText") or "").split())


if not until(lambda: "3 nodes" in text("main tbody")):
    end(False, f"web runs on three nodes, and the list says: {text('main tbody')}")
page.go(f"http://127.0.0.1:{PORT + 1}/ui/")
is_counted = until(lambda: "3 of 3 processes running" in text("main"))
has_rules = re.search("Conflicts|Rules|What if|Expected load", text("body"))
end(bool(is_counted) and not has_rules, f"the overview says: {text('body')}")
