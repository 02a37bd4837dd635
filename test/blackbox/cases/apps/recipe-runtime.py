#!/usr/bin/env python3
# A user pins Node as docs/apps/recipes.md describes. The app should run on that runtime, which is downloaded
# once, refused if its checksum is wrong, and restored by a rollback. A local server stands in for Node's site.
# needs: root ip unshare setpriv curl node
# weight: 2
import hashlib
import http.server
import io
import shutil
import tarfile
import threading
from pathlib import Path

from hosts import FOLDER, Host, right, wait, wrong
from network import inside
from recipe_page import Page

PINNED, NEWER = "v24.11.0", "v24.12.0"
files: dict[str, bytes] = {}
downloads: list[str] = []


class Site(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path.endswith(".tar.gz"):
            downloads.append(self.path)
        self.send_response(200 if self.path in files else 404)
        self.end_headers()
        self.wfile.write(files.get(self.path, b""))


def publish(version: str) -> str:
    """Offers an archive with the layout of Node's, and returns its path. Its node has the version as its title."""
    name = f"node-{version}-linux-x64"
    programs = {"node": f'exec {shutil.which("node")} --title={version} "$@"', "npm": f"echo {version} >installed-by"}
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for program, command in programs.items():
            script = f"#!/bin/sh\n{command}\n".encode()
            entry = tarfile.TarInfo(f"{name}/bin/{program}")
            entry.size, entry.mode = len(script), 0o755
            archive.addfile(entry, io.BytesIO(script))
    path = f"/dist/{version}/{name}.tar.gz"
    files[path] = packed.getvalue()
    sums = f"{hashlib.sha256(files[path]).hexdigest()}  {name}.tar.gz\n{'0' * 64}  {name}.tar.xz\n"
    files[f"/dist/{version}/SHASUMS256.txt"] = sums.encode()
    return path


def pin(version: str) -> None:
    host.run("sh", "-ec", "cd shop\n" + page.block_after("Pin the version").replace(PINNED, version)).checked("pinning")


def expect(version: str, download_count: int) -> None:
    wait(lambda: version in host.processes().values(), f"the app to run on {version}")
    if (npm := host.run("cat", "/srv/shop/current/installed-by").text.strip()) != version:
        wrong(f"prepare has not used the npm of {version}: {npm}")
    if len(downloads) != download_count:
        wrong(f"the host should have made {download_count} downloads, but made {downloads}")


host = Host(1).boot()
with inside(host.machine.space):
    site = http.server.HTTPServer(("127.0.0.1", 8000), Site)
threading.Thread(target=site.serve_forever, daemon=True).start()
page = Page("apps/recipes.md", "A newer runtime")
page.text = page.text.replace("https://nodejs.org", "http://127.0.0.1:8000")
page.write_files(f"{FOLDER}/shop", "install-node", "supvisors.conf")
server = Path(FOLDER, "shop/server.js")

publish(PINNED)
pin(PINNED)
for interval in (1000, 2000):
    server.write_text(f"setInterval(() => {{}}, {interval});\n")
    host.must("deploy shop --soak 0")
    expect(PINNED, 1)

damaged = publish(NEWER)
pin(NEWER)
whole = files[damaged]
files[damaged] += bytes(512)  # tar accepts this archive, so only the checksum can refuse it.
result = host.ctl("deploy shop --soak 0")
if result.status != 1 or "did NOT match" not in result.text:
    wrong(f"a wrong checksum must fail the deploy, which ended with {result.status}: {result.text}")
expect(PINNED, 2)

files[damaged] = whole
host.must("deploy shop --soak 0")
expect(NEWER, 3)
host.must("rollback shop --soak 0")
expect(PINNED, 3)
right("the app runs on its pinned runtime, which is verified and downloaded once")
