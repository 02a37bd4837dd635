"""The versions of the two apps: the shop, which has every kind of program, and the sticky ledger."""

import json
from pathlib import Path

from hosts import FOLDER, Host
from probes import app

SHOP_DOMAIN = "shop.test"
LEDGER_DOMAIN = "ledger.test"
JOB_PERIOD = 4
TASK_RUNS = Path(FOLDER, "flags", "task-runs")

SHOP_PROGRAMS = f"""[program:web]
command=./probe serve
replicas=3
domain=http://{SHOP_DOMAIN}
request_timeout=10
ready_check=http://127.0.0.1:%(port)d/up
alive_period=2
alive_timeout=10
[program:worker]
command=./probe
[program:agent]
command=./probe
replicas=all
[program:tick]
command=./probe lock job 0
schedule=*/{JOB_PERIOD} * * * * *
[program:one]
command=./probe lock
exclusive=true
[program:reset]
command=sh -c 'echo run >>{TASK_RUNS}'
autostart=false
autorestart=false
startsecs=30
"""

LEDGER_PROGRAMS = f"""[program:till]
command=./probe serve
domain=http://{LEDGER_DOMAIN}
request_timeout=10
"""


def shop_version(code: str, options: str = "") -> str:
    """Writes a version of the shop, and returns the command that deploys it."""
    return _write_version("shop", code, SHOP_PROGRAMS, options)


def ledger_version(code: str) -> str:
    """Writes a version of the ledger, and returns the command that deploys it."""
    return _write_version("ledger", f"ledger-{code}", LEDGER_PROGRAMS, "shared=data/\nsticky=true\ncopy_every=20s")


def _write_version(name: str, code: str, programs: str, options: str) -> str:
    command = app(code, programs, f'environment=FLAGS="{FOLDER}/flags"\n{options}', name)
    server = Path(FOLDER, code, "server")
    server.write_bytes(Path(__file__).with_name("server.py").read_bytes())
    server.chmod(0o755)
    return command


def kept_versions(host: Host) -> dict[str, int]:
    """Returns the number of each version of the shop by its code. It is empty if the daemon does not answer."""
    try:
        listed, _ = json.JSONDecoder().raw_decode(host.ctl("releases shop -o json", limit=15, quiet=True).text)
    except ValueError:
        return {}
    return {version["file"]: version["number"] for version in listed["releases"]}
