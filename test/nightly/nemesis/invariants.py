"""The invariants that hold once the cluster is at rest after a round:

kept       The version, the count, the stop and the secret are those last acknowledged, or those of a later
           command whose result is unknown. After a clock was wrong, an earlier command may win a split, but only
           if `doctor` says so.
restarted  No process has outlived a restart that succeeded, or has a secret from before it.
recovered  Each desired replica runs once, all on one version, and the job runs with that version.
ranked     No sick replica has taken the place of a copy that served.
once       An exclusive program never overlaps itself, and the job runs at most once for each scheduled time.
honest     `apps` on each node lists exactly the processes that exist, and `doctor` reports no error. No two
           kept versions have the same number.
"""

import re
import time
from pathlib import Path

from commands import live_shop
from expected import Expected, State
from versions import JOB_PERIOD, SHOP_DOMAIN, kept_versions
from violation import Violation
from visitors import check_serving

from hosts import FOLDER, Host
from probes import Probe, events, live, runs


def observe(hosts: list[Host], expected: Expected) -> State:
    """Returns the state of the cluster, or raises Violation. The checks that only read /proc come first."""
    alive = live_shop()
    code = check_recovered(hosts, alive)
    check_restarted(alive, expected)
    check_ranked(alive)
    check_listed(hosts, alive)
    check_serving(hosts, SHOP_DOMAIN, code)
    state: State = {
        "code": {code},
        "count": {len(live("web"))},
        "worker": {len(live("worker"))},
        "secret": {secret_of_new_process(host) for host in hosts},
    }
    doctor = hosts[0].ctl("doctor --nodes all", quiet=True)
    check_kept(state, expected, doctor.text)
    versions = kept_versions(hosts[0])
    if len(set(versions.values())) < len(versions):
        raise Violation(f"honest: two versions have the same number: {versions}")
    errors = set(re.findall(r"^error \((\w+)\)", doctor.text, re.MULTILINE))
    is_true = errors == {"flapping"} and time.monotonic() < expected.flaps_until
    if doctor.status > 1 and not is_true:
        raise Violation(f"honest: doctor says {doctor.text[:300]}")
    return state


def check_recovered(hosts: list[Host], alive: list[Probe]) -> str:
    """Returns the code that all processes run."""
    codes = {probe.code for probe in alive}
    has_agents = [probe.host for probe in live("agent")] == [host.name for host in hosts]
    if len(codes) != 1 or not runs("web", len(live("web"))) or not runs("one", 1) or not has_agents:
        raise Violation("recovered: replicas are missing, duplicated or of several versions")
    jobs = events("job")
    if not jobs or jobs[-1].time <= time.time() - 2 * JOB_PERIOD or jobs[-1].code not in codes:
        raise Violation("recovered: the job does not run with the version in use")
    return codes.pop()


def check_restarted(alive: list[Probe], expected: Expected) -> None:
    for probe in alive:
        secret = probe.env.get("K", "")
        if secret not in expected.secrets_in_use:
            raise Violation(
                f"restarted: {probe.name} on {probe.host} has the secret {secret!r}, not one of {expected.secrets_in_use}"
            )
        if probe in expected.restarted:
            raise Violation(f"restarted: {probe.name} on {probe.host} has outlived a restart that succeeded")


def check_ranked(alive: list[Probe]) -> None:
    for probe in alive:
        if Path(FOLDER, "flags", f"sick-{probe.pid}").exists():
            raise Violation(f"ranked: the sick {probe.name} on {probe.host} stays, and the copy that served is gone")


def check_listed(hosts: list[Host], alive: list[Probe]) -> None:
    for host in hosts:
        shop = host.apps().get("shop", {})
        listed = sorted(
            (replica["name"], replica["node"], replica["pid"])
            for program in shop.get("programs", [])
            if program["name"] != "tick"
            for replica in program["replicas"]
            if replica["state"] == "RUNNING"
        )
        if shop.get("state") != "ok" or listed != sorted((probe.name, probe.host, probe.pid) for probe in alive):
            raise Violation(f"honest: apps on {host} says {shop.get('state')}, {listed}")


def secret_of_new_process(host: Host) -> str:
    """Starts a process of the shop on a host, and returns the secret that it gets."""
    result = host.ctl(f"run --nodes {host} shop -- sh -c 'echo \"secret=$K.\"'", limit=15, quiet=True)
    found = re.search(r"^secret=(.*)\.$", result.text, re.MULTILINE)
    if not found:
        raise Violation(f"recovered: {host} cannot run a command of the shop: {result.text}")
    return found[1]


def check_kept(state: State, expected: Expected, doctor: str) -> None:
    blames_clock = expected.was_clock_wrong and "(clock)" in doctor
    for key, values in state.items():
        allowed = expected.possible[key] | (expected.overruled[key] if blames_clock else set())
        if len(values) != 1 or not values <= allowed:
            raise Violation(f"kept: {key} is {values}, not one of {allowed}")


def check_once() -> None:
    if overlaps := events("twice"):
        raise Violation(f"once: {overlaps}")
    # One run may be late, so only three runs within one period prove a repetition.
    periods = [event.time // JOB_PERIOD for event in events("job")]
    if any(first == third for first, third in zip(periods, periods[2:])):
        raise Violation("once: the job was repeated")
