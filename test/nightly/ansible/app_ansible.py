"""Drives an app on three secured hosts with Ansible's module supervisorctl, through Python's client and through ours."""

import json
import os
import sys
from pathlib import Path

from hosts import CLIENT, CONFIG_FILE, EXIT_SKIPPED, FOLDER, Host, cluster, right, say, wait, wrong
from probes import WEB, app, events, live, runs

ANSIBLE = "/usr/bin/ansible"
PYTHON_CLIENT = "/usr/bin/supervisorctl"

PROGRAMS = f"""{WEB}
[program:agent]
command=./probe
replicas=all

[program:invoices]
command=./probe job 2
schedule=0 3 29 2 *
"""


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        wrong(f"{what}: got {found!r}, want {wanted!r}")


def ensure(host: Host, client: str, name: str, state: str) -> list[str]:
    """Runs the module on a host, and returns the processes that it has changed."""
    arguments = f"name={name} state={state} config={CONFIG_FILE} supervisorctl_path={client}"
    module = ["-m", "community.general.supervisorctl", "-a", arguments]
    host.run("env", "LC_ALL=C.UTF-8", ANSIBLE, "localhost", "--tree", "results", *module).checked(arguments)
    return sorted(json.loads(Path(FOLDER, "results/localhost").read_text()).get("affected", []))


def pids() -> set[int]:
    return {probe.pid for probe in live()}


def is_complete() -> bool:
    return runs("web", 3) and len(live("agent")) == 3


def find_job(hosts: list[Host], client: str) -> Host:
    """Returns the one host whose status lists the idle job."""
    found = [host for host in hosts if "shop:invoices" in host.run(client, "-c", CONFIG_FILE, "status").text]
    expect("the number of hosts that list the job", len(found), 1)
    return found[0]


def drive(host: Host, client: str, name: str) -> None:
    """Stops, starts and restarts a group or a replica on a host without the job. Nothing else may change."""
    selected = [probe for probe in live() if probe.host == host.name and f"shop:{probe.name}".startswith(name)]
    names = [f"shop:{probe.name}" for probe in selected]
    others = pids() - {probe.pid for probe in selected}

    expect("the stopped processes", ensure(host, client, name, "stopped"), names)
    expect("the pids after the stop", pids(), others)
    expect("the changes of a second stop", ensure(host, client, name, "stopped"), [])

    expect("the started processes", ensure(host, client, name, "started"), names)
    wait(is_complete, "all replicas after the start")

    before = pids()
    expect("the restarted processes", ensure(host, client, name, "restarted"), names)
    wait(is_complete, "all replicas after the restart")
    expect("the pids that survived the restart", pids() & before, others)


def start_everywhere(hosts: list[Host], client: str) -> None:
    """Starts the running app on every host. Ansible takes the idle job for a stopped process, and runs it once."""
    before, earlier_runs = pids(), len(events("job"))
    changed = [name for host in hosts for name in ensure(host, client, "shop:", "started")]
    expect("the processes that were started in a running app", changed, ["shop:invoices_0"])
    wait(lambda: len(events("done")) > earlier_runs, "the end of the job")
    expect("the runs of the job", len(events("job")) - earlier_runs, 1)
    expect("the pids of the replicas", pids(), before)


def main() -> None:
    # Our package installs a binary under the name of Python's client, which is a script.
    if not all(os.path.exists(path) and Path(path).read_bytes().startswith(b"#!") for path in (ANSIBLE, PYTHON_CLIENT)):
        print("needs Ansible and Supervisor: sudo .ci/install --ansible")
        sys.exit(EXIT_SKIPPED)
    hosts = cluster()
    for host in hosts:  # The manual's part on Ansible sets this option.
        host.run("sed", "-i", r"/^\[supervisorctl\]/a local_names=true", CONFIG_FILE).checked("the edit")
    hosts[0].must(app("v1", PROGRAMS))
    wait(is_complete, "all replicas")
    for client in PYTHON_CLIENT, CLIENT:
        say(f"Ansible uses {client}")
        with_job = find_job(hosts, client)
        replica = next(probe for probe in live("web") if probe.host != with_job.name)
        host = next(host for host in hosts if host.name == replica.host)
        for name in "shop:", "shop:agent", f"shop:{replica.name}":
            drive(host, client, name)
        start_everywhere(hosts, client)
    right("Ansible stopped, started and restarted the app on one host, with both clients")


if __name__ == "__main__":
    main()
