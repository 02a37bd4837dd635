#!/usr/bin/env python3
# A root daemon serves a static site. The server should run under the app's account and its sandbox, keep running through
# an upgrade, and start again although that account cannot reach the daemon's binary, which has also been deleted.
# needs: root ip unshare setpriv curl
import os
import shutil
import tempfile
from pathlib import Path

from hosts import DAEMON, cluster, need, right, wait, whole

(host,) = cluster(1)
folder = Path(tempfile.mkdtemp())
site = folder / "site"
site.mkdir()
(site / "index.html").write_text("home")
(site / "supvisors.conf").write_text(
    "[app:site]\nuser=nobody\n[program:web]\nstatic=.\ndomain=http://site.test\nprotect=true\nreadable=%(here)s\n"
)


def fetch(path: str) -> str:
    return host.run("curl", "-s", "-w", " %{http_code}", "-H", "Host: site.test", "http://127.0.0.1" + path)[1]


def server() -> int:
    return int(host.must("pid site:web_0"))


host.must(f"deploy {site} --soak 0")
need(fetch("/") == "home 200", "the site is not served")
need(fetch("/supvisors.conf").endswith(" 404"), "the app file is served")
first = server()
need("Uid:\t65534\t65534" in Path(f"/proc/{first}/status").read_text(), "the server does not run as the app's user")

binary = shutil.copy(DAEMON, folder / "supvisors")  # Only root can enter this folder.
host.must(f"upgrade {binary}")
need(whole(host), "the daemon does not return from the upgrade")
need(server() == first, "the upgrade has restarted the server")
os.remove(binary)
host.must("restart site:web")
need(server() != first, "the server was not restarted")
wait(lambda: fetch("/") == "home 200", "the site after the restart")
right("the server runs as the app's user, outlives an upgrade, and starts from a deleted binary")
