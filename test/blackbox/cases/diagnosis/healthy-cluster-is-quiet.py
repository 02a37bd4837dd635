#!/usr/bin/env python3
# Three hosts form a cluster, and an app is deployed ten times. Meanwhile, the Master is drained and all hosts are
# upgraded. No alert should be sent, and the list of problems should never have an error.
# needs: root ip unshare setpriv
# weight: 14
from concurrent import futures
from typing import Any

from hosts import need, right, soon, wait, whole, wrong
from on_call import MACHINE_CHECKS, Site, doctor
from probes import WEB, app, runs
from waiting import eventually

PROGRAMS = f"""{WEB}port=8000
service=web
[program:report]
command=true
schedule=@every 10s
"""
# An error is sent after 30 seconds at most. This leaves time for gathering it too.
ALERT_DELAY = 40

site = Site(1, 2, 3)
site.form()
master = site.find_master()
host = next(host for host in site.hosts if host is not master)
errors: list[str] = []


def find_alerts() -> list[dict[str, Any]]:
    return [alert for alert in site.alerts if alert["check"] not in MACHINE_CHECKS]


def note_errors(command: str) -> None:
    for problem in doctor(host):
        if problem["severity"] == "error" and problem["check"] not in MACHINE_CHECKS:
            errors.append(f"{command}: {problem}")


def run(command: str) -> None:
    """Runs a command that must succeed, and runs doctor during it and after it."""
    with futures.ThreadPoolExecutor() as pool:
        running = pool.submit(host.must, command)
        is_over = False
        while not is_over:
            is_over = bool(futures.wait([running], timeout=2).done)
            eventually(lambda: note_errors(command))  # An upgrade interrupts the calls in progress.
        running.result()


MAINTENANCE = {2: f"drain {master}", 3: f"undrain {master}", 5: "upgrade --nodes all"}
for version in range(1, 11):
    run(app(f"v{version}", PROGRAMS))
    if command := MAINTENANCE.get(version):
        run(command)
        need(whole(*site.hosts), f"the cluster is incomplete after {command}")
wait(lambda: runs("web", 3, "v10"), "the last version")
if errors:
    wrong(f"doctor has listed {errors}")
if alerts := soon(ALERT_DELAY, find_alerts):
    wrong(f"the healthy cluster has sent {alerts}")

# The silence means something only if the webhook works.
host.ctl(app("broken", PROGRAMS, "prepare=false"))
wait(find_alerts, "the alert about a failed deploy")
right("ten deploys, a drain and an upgrade caused no alert and no error")
