#!/usr/bin/env python3
"""Measures the snapshot, the copy and the move of an app's data on three secured nodes, beside rsync -a.

    SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl test/bench/bench_data.py [--files 20000 200000]

The data is a SQLite database and a folder of uploads. A visitor writes to the database during each save and move, and
the app measures its own pauses. rsync copies the data while nothing writes to it, through a pipe and without encryption;
an app would have to stop for that time. The bytes of a copy include all other traffic of the nodes in that period.

It needs root, iproute2, rsync and an idle machine. Everything runs in namespaces that end with the script. The files go
to $TMPDIR, and take about eight times the size of the data.
"""

import argparse
import json
import os
import shutil
import statistics
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

from bench_deploy import MB, NODES, Cluster, Figures, Host, extract, isolate, run, wait_until

DOMAIN = "shop.example.test"
SAVES = 3
TIMEOUT_SECONDS = 1800
APP_FILE = """[app:shop]
user=nobody
soak=0
shared=data/
sticky=true
{option}
[program:web]
command=/usr/bin/python3 shop.py
domain=http://{domain}
startsecs=0
"""
# A request for /NAME/1/2 returns the result of NAME(1, 2).
SHOP = """
import http.server, os, random, socketserver, sqlite3, threading, time, uuid

db = sqlite3.connect("data/shop.db", isolation_level=None)
db.executescript("pragma journal_mode = wal; pragma synchronous = normal; create table if not exists stock (sold, picture)")
gaps = []

def beat():
    previous = time.monotonic()
    while True:
        time.sleep(0.005)
        now = time.monotonic()
        gaps.append(now - previous)
        previous = now

def pause():
    longest = max(gaps, default=0)
    gaps.clear()
    return longest

def fill(rows):
    db.execute("begin")
    db.executemany("insert into stock values (0, randomblob(1000))", [()] * rows)
    db.executescript("pragma wal_checkpoint(truncate)")

def upload(count, size):
    for _ in range(count):
        name = uuid.uuid4().hex
        os.makedirs(f"data/{name[:2]}", exist_ok=True)
        with open(f"data/{name[:2]}/{name}", "wb") as file:
            file.write(os.urandom(size))

def order(count):
    for _ in range(count):
        db.execute("update stock set sold = sold + 1 where rowid = 1 + ? % (select max(rowid) from stock)", [random.getrandbits(40)])

def checkpoint():
    db.executescript("pragma wal_checkpoint(truncate)")

def sold():
    return db.execute("select sum(sold) from stock").fetchone()[0]

def folder():
    return os.path.realpath("data")

class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        name, *numbers = self.path[1:].split("/")
        text = str(name and globals()[name](*map(int, numbers)))
        self.wfile.write(f"HTTP/1.0 200 OK\\r\\nContent-Length: {len(text)}\\r\\n\\r\\n{text}".encode())

threading.Thread(target=beat, daemon=True).start()
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("127.0.0.1", int(os.environ["PORT"])), Page).serve_forever()
"""


class Shop:
    """The deployed app. Its visitors arrive at a node that never runs it."""

    def __init__(self, root: Path):
        self.root, self.cluster, self.orders = root, Cluster(root, NODES), 0
        (root / "app").mkdir()
        (root / "app/shop.py").write_text(SHOP)
        self.deploy("")
        name: str = self.describe_data()["node"]
        self.home, self.target, self.entrance = sorted(self.cluster.nodes, key=lambda node: node.name != name)
        wait_until("the shop serves", self.is_serving)

    def ctl(self, *words: object) -> str:
        return run(*self.cluster.client, *words)

    def deploy(self, option: str) -> None:
        (self.root / "app/supvisors.conf").write_text(APP_FILE.format(option=option, domain=DOMAIN))
        self.ctl("deploy", self.root / "app")

    def describe_data(self) -> Any:
        return json.loads(self.ctl("data", "shop", "-o", "json"))[0]

    def ask(self, *words: object) -> str:
        url = f"http://{self.entrance.address}/" + "/".join(map(str, words))
        with urllib.request.urlopen(urllib.request.Request(url, headers={"Host": DOMAIN}), timeout=60) as response:
            return str(response.read().decode())

    def is_serving(self) -> bool:
        try:
            return self.ask() == ""
        except OSError:
            return False

    def order(self, count: int) -> None:
        self.ask("order", count)
        self.orders += count

    def run_with_visitor(self, *words: object) -> tuple[float, float]:
        """Returns the seconds that a command takes, and the longest wait of a visitor. No request may fail."""
        done = threading.Event()

        def visit() -> float:
            longest = 0.0
            while not done.wait(0.02):
                longest = max(longest, time_call(lambda: self.order(1)))
            return longest

        with ThreadPoolExecutor() as pool:
            visitor = pool.submit(visit)
            try:
                seconds = time_call(lambda: self.ctl(*words))
            finally:
                done.set()
            return seconds, visitor.result()

    def wait_for_copy(self) -> None:
        """Waits for a copy that began after this call. It asks rarely, because asking causes traffic."""
        start = time.monotonic()

        def is_copied() -> bool:
            time.sleep(5)
            waited = time.monotonic() - start
            return any(copy["age"] + 1 < waited for copy in self.describe_data()["copies"])

        wait_until("the data is copied", is_copied, TIMEOUT_SECONDS)

    def copy_with_rsync(self) -> tuple[float, float]:
        """Returns the seconds until rsync's copy is on the disk, and the MB that travel."""
        source = f"/proc/{self.home.daemon.pid}/root{self.ask('folder')}/"
        # With a remote shell, rsync works as it does over a network. This one drops the host's name.
        flags = ["-a", "--delete", "--stats", "--no-human-readable", "-e", """sh -c 'exec "$@"'"""]
        run("sync", "-f", self.root)
        start = time.monotonic()
        output = run("rsync", *flags, source, f"host:{self.root}/rsync")
        run("sync", "-f", self.root)
        sent = sum(int(extract(rf"Total bytes {way}: (\d+)", output)) for way in ("sent", "received"))
        return time.monotonic() - start, sent / MB


def time_call(action: Callable[[], object]) -> float:
    start = time.monotonic()
    action()
    return time.monotonic() - start


def measure(root: Path, files: int, database_mb: int, uploads_mb: int) -> dict[str, Figures]:
    """Returns the rows of the table, each with the figures that apply."""
    shop = Shop(root)
    nodes, upload_size = shop.cluster.nodes, round(uploads_mb * MB / files)
    for _ in range(database_mb):
        shop.ask("fill", 1000)
    for done in range(0, files, 100):
        shop.ask("upload", min(100, files - done), upload_size)
    rsync_all, _ = shop.copy_with_rsync()

    saves, pauses = [], []
    for _ in range(SAVES):
        shop.ask("pause")
        saves.append(shop.run_with_visitor("data", "save", "shop", root / "shop.tar.gz")[0])
        pauses.append(float(shop.ask("pause")))
        (root / "shop.tar.gz").unlink()

    move, wait = shop.run_with_visitor("data", "move", "shop", shop.target.name)
    shop.home, shop.target = shop.target, shop.home
    if int(shop.ask("sold")) < shop.orders:
        sys.exit("the move has lost orders")

    shop.deploy("copy_every=10s")
    shop.ask("checkpoint")
    shop.wait_for_copy()
    shop.copy_with_rsync()
    before = sum(map(Host.sent, nodes))
    shop.order(100)
    shop.ask("checkpoint")
    shop.ask("upload", 10, upload_size)
    shop.wait_for_copy()
    sent = (sum(map(Host.sent, nodes)) - before) / MB
    peak = max(node.memory("VmHWM") for node in nodes) / MB
    shop.deploy("")  # Further copies would slow rsync down.
    rsync_rest, rsync_sent = shop.copy_with_rsync()
    deploys = []
    for snapshots in (0, 2, 2):
        shop.order(100)
        deploys.append(time_call(partial(shop.deploy, f"prepare=true\nprepare_once=true\nsnapshots={snapshots}")))
    shop.cluster.close()
    return {
        "snapshots: s added to the first deploy": {"data": deploys[1] - deploys[0], "rsync": rsync_all},
        "snapshots: s added to a later deploy": {"data": deploys[2] - deploys[0], "rsync": rsync_rest, "target": 5},
        "save: s in all": {"data": statistics.median(saves), "rsync": rsync_all},
        "save: s of the longest pause": {"data": max(pauses), "target": 1},
        "move: s in all": {"data": move, "rsync": rsync_all},
        "move: s of waiting, with the stop and start": {"data": wait, "rsync": rsync_rest, "target": 3},
        "copy of 100 rows and 10 uploads: MB": {"data": sent, "rsync": rsync_sent, "target": 2 * rsync_sent},
        "RSS of a daemon: peak MB": {"data": peak, "target": 100},
    }


def print_table(title: str, rows: dict[str, Figures]) -> None:
    columns = "data", "rsync", "target"
    print(f"\n{title:48}", *(f"{column:>10}" for column in columns))
    for name, row in rows.items():
        print(f"{name:48}", *(f"{row[column]:10.2f}" if column in row else " " * 10 for column in columns), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=int, nargs="+", default=[20000], help="numbers of uploads (default: 20000)")
    parser.add_argument("--uploads-mb", type=int, default=2000, help="size of all uploads (default: 2000)")
    parser.add_argument("--database-mb", type=int, default=200, help="size of the database (default: 200)")
    parser.add_argument("--json", type=Path, help="save the figures in this file")
    arguments = parser.parse_args()
    if os.getuid() or not shutil.which("rsync") or not shutil.which("ip"):
        parser.error("it needs root, iproute2 and rsync")
    isolate()
    tables = {}
    for files in arguments.files:
        with tempfile.TemporaryDirectory(prefix="data-") as name:
            root = Path(name)
            root.chmod(0o755)
            title = f"SQLite of {arguments.database_mb} MB, {files} uploads of {arguments.uploads_mb} MB"
            tables[title] = measure(root, files, arguments.database_mb, arguments.uploads_mb)
            print_table(title, tables[title])
    if arguments.json:
        arguments.json.write_text(json.dumps(tables, indent=1))


if __name__ == "__main__":
    main()
