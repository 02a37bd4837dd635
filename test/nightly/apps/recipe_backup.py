"""Follows "Nightly backups to S3" of docs/apps/recipes.md with restic, and with MinIO on another host.

A failed save or upload must raise an alert and leave the bucket as it was. After the loss of the server, a blank one must
get every row from before the last save.
"""

import json
import re
import shutil
from datetime import datetime, timedelta
from pathlib import Path

from example_apps import require
from hosts import CLIENT, FOLDER, Host, need, right, say, wait, whole, wrong
from recipe_page import Page

MINIO = require("/opt/supvisors-apps/bin/minio")
STORAGE_URL = "http://n9:9000"
PAGE = Page("apps/recipes.md", "Nightly backups to S3")

SHOP = """[app:shop]
shared=data/
sticky=true
[program:writer]
command=python3 writer.py
"""

WRITER = """import os, sqlite3, time
db = sqlite3.connect("data/shop.db", isolation_level=None)
db.execute("PRAGMA journal_mode=WAL")
db.execute("CREATE TABLE IF NOT EXISTS orders (name)")
while True:
    db.execute("INSERT INTO orders VALUES (?)", [os.urandom(8).hex()])
    time.sleep(0.05)
"""

READER = """import sqlite3
db = sqlite3.connect("data/shop.db")
assert db.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
print(*(name for name, in db.execute("SELECT name FROM orders")))
"""


def start_storage() -> None:
    host = Host(9, disk_mb=4096)  # MinIO refuses to write to a small disk.
    host.env |= {"MINIO_ROOT_USER": "your-key", "MINIO_ROOT_PASSWORD": "your-secret-key", "MINIO_UPDATE": "off"}
    Path(host.disk, "lib/etc/conf.d/minio.conf").write_text(f"[program:minio]\ncommand={MINIO} server /srv/s3\n")
    host.boot()
    wait(lambda: host.run("curl", "-fs", f"{STORAGE_URL}/minio/health/cluster").status == 0, "MinIO")


def write_files() -> None:
    PAGE.text = PAGE.text.replace("https://s3.example.com", STORAGE_URL)
    PAGE.write_files(FOLDER, "backup/supvisors.conf", "backup/save", "restic.env")
    for folder in ("shop", "bin"):
        Path(FOLDER, folder).mkdir()
    for name, text in {"supvisors.conf": SHOP, "writer.py": WRITER, "reader.py": READER}.items():
        Path(FOLDER, "shop", name).write_text(text)
    shutil.copy(CLIENT, f"{FOLDER}/bin/supervisorctl")  # The job's user may have no access to the checkout.


class Server(Host):
    """A single server with alerts, and the login of its admin."""

    def __init__(self, number: int) -> None:
        super().__init__(number, disk_mb=512)
        self.env["PATH"] = f"{FOLDER}/bin:{self.env['PATH']}"
        self.alerts = Path(self.disk, "log/alerts")
        self.alerts.touch()
        Path(self.disk, "lib/etc/conf.d/alerts.conf").write_text("[notify:ops]\ncommand=tee -a /var/log/alerts\n")
        self.boot().init()
        need(whole(self), "the server does not become ready")
        self.login = re.findall(r"svc_\S+", self.must("token create ann --role admin --login"))[0]

    def follow(self, words: str) -> None:
        """Runs the commands after some words of the page."""
        script = PAGE.block_after(words).replace("supervisorctl deploy", "supervisorctl deploy --soak 1")
        output = self.run("env", f"SUPVISORS_LOGIN={self.login}", "sh", "-ec", script, limit=180).checked(script)
        if re.search("warning(?!.*backup is untested)", output, re.I):
            wrong(f"the page does not announce a warning: {output}")

    def await_job(self) -> None:
        wait(lambda: "sh -e save" not in self.processes().values(), "the end of the job", 180)
        if left := list(Path(self.disk).rglob("*shop.tar.gz*")):
            wrong(f"the job has left {left}")

    def snapshots(self) -> list[str]:
        """Returns the IDs of the archives in the bucket, oldest first."""
        return [s["id"] for s in json.loads(self.must("run backup -- restic snapshots --json"))]

    def rows(self) -> set[str]:
        return set(self.must("run shop -- python3 reader.py").split())

    def expect_export(self, words: str) -> None:
        if words not in (text := self.must("data shop")):
            wrong(f"data does not say {words}: {text}")

    def expect_alert(self, cause: str) -> None:
        self.await_job()
        wait(lambda: re.search(f"backup:shop.*{cause}", self.alerts.read_text(), re.S), f"an alert about {cause}")
        say(self.alerts.read_text())


def main() -> None:
    require("restic")
    write_files()
    start_storage()
    server = Server(1)
    server.must("deploy shop --soak 1")
    server.follow("### Deploy the backup job")
    for days in (15, 13):
        day = f"{datetime.now() - timedelta(days):%F %T}"
        server.must(f"run backup -- restic backup --tag shop --host former --time '{day}' save")
    old = server.snapshots()

    Path(server.disk, "srv/shop/shared/data/unreadable").touch(0o600)  # A file of root makes the save fail.
    server.follow("Give the job a login")
    server.expect_alert("unreadable")
    server.expect_export("never exported")
    if server.snapshots() != old:
        wrong("a failed save has changed the bucket")
    server.must("run shop -- rm -f data/unreadable")

    rows = server.rows()
    server.must("start backup:shop")
    server.await_job()
    server.expect_export("last exported")
    kept = server.snapshots()
    if kept[:-1] != old[1:]:
        wrong(f"of {old}, only the second must stay beside the new archive: {kept} {server.must('logs backup')}")
    wait(lambda: server.ctl("doctor").status == 0, "the end of the problem")
    server.off()

    blank = Server(2)
    blank.follow("### Restore onto a blank server")
    if (missing := rows - blank.rows()) or not rows:
        wrong(f"the restore lacks {len(missing)} of {len(rows)} rows")
    blank.expect_export("last exported")

    blank.must("secret set backup AWS_SECRET_ACCESS_KEY", stdin="an-outdated-key")
    blank.follow("Give the job a login")
    blank.expect_alert("signature")
    blank.must("secret import backup restic.env")
    blank.must("start backup:shop")
    blank.await_job()
    if blank.snapshots()[:-1] != kept:
        wrong(f"the new server must add one archive to {kept}: {blank.must('logs backup')}")
    right(f"failures raise alerts and store nothing, old archives expire, and a blank server has all {len(rows)} rows")


if __name__ == "__main__":
    main()
