#!/usr/bin/env python3
# A user scales a site down to one replica while web_0 is stuck in STARTING. The other replicas should serve until
# web_0 does.
# needs: root ip unshare setpriv
# weight: 2
import os
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from hosts import Host, right, soon, wait, wrong
from probes import flag
from visits import site, sites, visit

host = Host(1).boot()
host.must(site("v1", "replicas=3\nready_check=http://127.0.0.1:%(port)d/\nready_timeout=300"))
first = next(pid for pid in sites() if b"=web_0\0" in Path(f"/proc/{pid}/environ").read_bytes())
serving = set(sites()) - {first}
flag("slow-n1")
os.kill(first, signal.SIGKILL)
wait(lambda: "STARTING" in host.ctl("status shop:web_0", quiet=True).text, "the next start of web_0")

with ThreadPoolExecutor() as pool:
    scale = pool.submit(host.ctl, "scale shop:web=1")
    wait(lambda: "surplus" in host.ctl("doctor", quiet=True).text or not serving <= set(sites()), "the new count")
    if soon(3, lambda: not serving <= set(sites()) or not visit(host).startswith("200")):
        wrong("scale has stopped the replicas that served")
    flag("slow-n1", on=False)
    scale.result().checked("scale")
if serving & set(sites()) or not visit(host).startswith("200"):
    wrong("the surplus replicas have not made way for web_0")
right("the surplus replicas served until web_0 did")
