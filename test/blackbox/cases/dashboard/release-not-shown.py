#!/usr/bin/env python3
# A release is rolled out, and soaks. The first page should say so, as it does for a set.
# heavy
import os
import re
import subprocess

from _helpers import C, Page, ctl, d, end, node, procs, until, untried

P = 33550
for folder in ("srv", "shop"):
    os.mkdir(f"{d}/{folder}")
open(d + "/shop/web", "w").write("#!/bin/sh\nexec sleep 1000\n")
os.chmod(d + "/shop/web", 0o755)
user = subprocess.check_output(["id", "-un"], text=True).strip()
node(
    "n1",
    P,
    f"[release:shop]\npath={d}/srv\nuser={user}\nprograms=web\n[program:web]\ncommand={d}/srv/current/web\nstartretries=0\n",
)
until(lambda: "web" in ctl("n1", "status"))
if "in use" not in ctl("n1", "deploy", "shop", d + "/shop", "--soak", "0"):
    untried("the first deploy fails")
page = Page(f"http://127.0.0.1:{P}/ui/")


def text():
    return " ".join((page.js("document.querySelector('main')?.innerText") or "").split())


until(lambda: "web" in text() and re.search(r"\blive\b", page.js("document.body.innerText") or ""))
procs.append(
    subprocess.Popen(
        [C, "-c", d + "/n1/s.conf", "deploy", "shop", d + "/shop", "--soak", "600"],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
)
ok = until(lambda: re.search("(?i)release|deploy|roll-out", text()))
end(bool(ok), f"while release 2 soaks, the first page says: {text()[:170]}")
