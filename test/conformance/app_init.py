"""Serves an app of examples/apps over HTTPS with the file that init writes. Its name is the only argument."""

import sys
from typing import NoReturn

from example_apps import APPS
from hosts import Host, right, wait, wrong


def play(name: str) -> NoReturn:
    app = APPS[name](Host(9, disk_mb=128))
    (app.folder / "supvisors.conf").unlink()
    env_file = app.folder / ".env"
    env_file.write_text("".join(f'{key}="{value}"\n' for key, value in app.secrets.items()))
    app.secrets.clear()  # Only secret import may set them.
    (host,) = app.form_cluster(1)

    host.must(f"init {app.folder} --domain {app.domain}")
    host.must(f"secret import {name} {env_file}")
    for version in ("v1", "v2"):
        app.deploy(host, version)
        served = app.request(host, "/version")
        if served != version:
            wrong(f"{app.domain} serves {served!r}, not {version}")
        if host.run("test", "-e", f"/srv/{name}/current/.env").status == 0:
            wrong(".env was uploaded")
        if app.has_notes:
            if version == "v1":
                app.request(host, "/notes", "kept")
            wait(lambda: "v1 kept" in app.request(host, "/notes"), f"the note of v1 in {version}")
    right(f"{name} serves HTTPS after init, secret import and deploy")


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in APPS:
        sys.exit(f"usage: {sys.argv[0]} {'|'.join(APPS)}")
    play(sys.argv[1])
