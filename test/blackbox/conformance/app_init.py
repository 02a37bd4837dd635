"""Serves an app of examples/apps over HTTPS by following its recipe in the manual. Its name is the only argument."""

import re
import subprocess
import sys
from pathlib import Path
from typing import NoReturn

from example_apps import APPS, App, require
from hosts import CLIENT, CONFIG_FILE, FOLDER, Host, right, wait, wrong

RECIPES = Path(__file__).resolve().parents[3] / "docs/apps/recipes"

# STEP matches a block of commands, and the output that may follow it.
STEP = re.compile(r"^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?", re.M | re.S)


def follow_recipe(app: App, host: Host) -> None:
    """Runs the recipe's commands in the app's folder, and checks their output. An ellipsis stands for any text."""
    prelude = f"""cd {app.folder}
        supervisorctl() {{ {CLIENT} -c {CONFIG_FILE} "$@"; }}
        curl() {{ {require("curl")} --cacert {FOLDER}/certificate.pem --connect-to ::{host}: "$@"; }}
    """
    for commands, shown in STEP.findall((RECIPES / f"{app.name}.md").read_text()):
        if "go build" in commands:  # The hosts have no compiler.
            subprocess.run(["sh", "-ec", commands.replace("go build", "${GO:-go} build")], cwd=app.folder, check=True)
            continue
        script = prelude + commands.replace("supervisorctl deploy", "supervisorctl deploy --soak 1")
        output = host.run("sh", "-ec", script).checked(commands)
        if "warning" in output.lower() or "SIGKILL" in output:
            wrong(f"a recipe must work without a warning: {output}")
        if not re.fullmatch(re.escape(shown.strip()).replace("…", ".*"), output.strip(), re.S):
            wrong(f"{commands} printed {output}, but the recipe shows {shown}")


def play(name: str) -> NoReturn:
    app = APPS[name](Host(9, disk_mb=128))
    (app.folder / "supvisors.conf").unlink()
    env_file = app.folder / ".env"
    env_file.write_text("".join(f'{key}="{value}"\n' for key, value in app.secrets.items()))
    app.secrets.clear()  # Only secret import may set them.
    (host,) = app.form_cluster(1)

    follow_recipe(app, host)
    for version in ("v1", "v2"):
        if version == "v2":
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
