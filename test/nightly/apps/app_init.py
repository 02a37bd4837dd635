"""Serves an app of examples/apps over HTTPS by following its recipe in the manual.

The app is then deployed twice more, and its host is drained. Its name is the only argument.
"""

import json
import re
import subprocess
import sys
from typing import NoReturn

from example_apps import APPS, App, require
from hosts import CLIENT, CONFIG_FILE, FOLDER, Host, right, wait, wrong
from recipe_page import Page

# RECIPES has the title of each app's section in docs/apps/recipes.md.
RECIPES = {"django": "Django, Flask and FastAPI", "node": "Node", "ruby": "Ruby and Rails", "php": "PHP", "go": "Go"}

# STEP matches a block of commands, and the output that may follow it.
STEP = re.compile(r"^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?", re.M | re.S)


def follow_recipe(app: App, host: Host) -> None:
    """Runs the recipe's commands in the app's folder, and checks their output. An ellipsis stands for any text."""
    prelude = f"""cd {app.folder}
        supervisorctl() {{ {CLIENT} -c {CONFIG_FILE} "$@"; }}
        curl() {{ {require("curl")} --cacert {FOLDER}/certificate.pem --connect-to ::{host}: "$@"; }}
    """
    for commands, shown in STEP.findall(Page("apps/recipes.md", RECIPES[app.name]).text):
        if "go build" in commands:  # The hosts have no compiler.
            subprocess.run(["sh", "-ec", commands.replace("go build", "${GO:-go} build")], cwd=app.folder, check=True)
            continue
        script = prelude + commands.replace("supervisorctl deploy", "supervisorctl deploy --soak 1")
        output = host.run("sh", "-ec", script).checked(commands)
        if "warning" in output.lower() or "SIGKILL" in output:
            wrong(f"a recipe must work without a warning: {output}")
        if not re.fullmatch(re.escape(shown.strip()).replace("…", ".*"), output.strip(), re.S):
            wrong(f"{commands} printed {output}, but the recipe shows {shown}")


def use(app: App, host: Host, version: str) -> None:
    """Checks that the version serves with the app's data, and that doctor then finds no problem of the app."""
    served = app.request(host, "/version")
    if served != version:
        wrong(f"{app.domain} serves {served!r}, not {version}")
    if host.run("test", "-e", f"/srv/{app.name}/current/.env").status == 0:
        wrong(".env was uploaded")
    if app.has_notes:
        wait(lambda: "v1 kept" in app.request(host, "/notes"), f"the note of v1 in {version}")
    found, _ = json.JSONDecoder().raw_decode(host.ctl("doctor --nodes all -o json").text)
    if problems := [p for p in found if app.name in (p.get("app"), p.get("name", "").split(":")[0])]:
        wrong(f"doctor finds problems in {version}: {problems}")


def drain(app: App, hosts: list[Host]) -> Host:
    """Drains the host of the web server, and returns the other host. Only a sticky app needs a move of its data."""
    source, target = hosts if app.replica_nodes(hosts[0]) == [hosts[0].name] else hosts[::-1]
    output = ""
    if app.is_sticky:
        refusal = target.ctl(f"drain {source}")
        if refusal.status != 1 or f"data move {app.name}" not in refusal.text:
            wrong(f"the drain must ask for a data move, but ended with {refusal.status}: {refusal.text}")
        output = target.roll_out(f"data move {app.name} {target}")
    output += target.roll_out(f"drain {source}")
    if "warning" in output.lower():
        wrong(f"an example must leave its host without a warning: {output}")
    wait(lambda: app.replica_nodes(target) == [target.name], f"the web server on {target}")
    return target


def play(name: str) -> NoReturn:
    app = APPS[name](Host(9, disk_mb=128))
    (app.folder / "supvisors.conf").unlink()
    env_file = app.folder / ".env"
    env_file.write_text("".join(f'{key}="{value}"\n' for key, value in app.secrets.items()))
    app.secrets.clear()  # Only secret import may set them.
    hosts = app.form_cluster(2)

    follow_recipe(app, hosts[0])
    if app.has_notes:
        app.request(hosts[0], "/notes", "kept")
    use(app, hosts[0], "v1")
    for version in ("v2", "v3"):
        app.deploy(hosts[0], version)
        use(app, hosts[0], version)
    use(app, drain(app, hosts), "v3")
    right(f"{name} serves HTTPS after init, secret import, three deploys and a drain")


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in APPS:
        sys.exit(f"usage: {sys.argv[0]} {'|'.join(APPS)}")
    play(sys.argv[1])
