"""Plays each long command against each changing method of Supervisor and Supvisors, on two hosts.

A flag file holds the command open while the method is called on the host where the command waits. Afterwards the app
must run unless the method has stopped it, and each reported success must be true.

Usage: pairs.py [COMMAND [METHOD...]]
"""

import contextlib
import http.client
import itertools
import socket
import sys
import xmlrpc.client
from collections.abc import Callable
from concurrent import futures
from enum import Enum, auto
from pathlib import Path
from typing import Any, NamedTuple

from hosts import (
    DAEMON,
    EXIT_TIMED_OUT,
    FOLDER,
    ROLLOUT_PATIENCE,
    Host,
    cluster,
    need,
    right,
    say,
    soon,
    wait,
    whole,
    wrong,
)
from probes import app, flag, live, picture, runs
from waiting import PATIENCE


class Effect(Enum):
    """What a successful call does to the app."""

    NONE = auto()  # The long command must succeed too. All these calls share one run of it.
    STOPS_ALL = auto()
    STOPS_LOCAL = auto()
    RESTARTS = auto()
    KILLS = auto()
    DISABLES = auto()
    RELOADS = auto()
    ENDS_NODE = auto()
    ENDS_CLUSTER = auto()


# Each row has the effect of a method, followed by its arguments.
METHODS: dict[str, tuple[Any, ...]] = {
    "supervisor.reloadConfig": (Effect.NONE,),
    "supervisor.reloadGroup": (Effect.NONE, "shop"),
    "supervisor.addProcessGroup": (Effect.NONE, "shop"),
    "supervisor.removeProcessGroup": (Effect.NONE, "shop"),
    "supervisor.startProcess": (Effect.NONE, "shop:web", False),
    "supervisor.startProcessGroup": (Effect.NONE, "shop", False),
    "supervisor.startAllProcesses": (Effect.NONE, False),
    "supervisor.sendProcessStdin": (Effect.NONE, "shop:web_0", "text"),
    "supervisor.sendRemoteCommEvent": (Effect.NONE, "type", "data"),
    "supervisor.clearLog": (Effect.NONE,),
    "supervisor.clearProcessLog": (Effect.NONE, "shop:web"),
    "supervisor.clearProcessLogs": (Effect.NONE, "shop:web"),
    "supervisor.clearAllProcessLogs": (Effect.NONE,),
    "supvisors.start_application": (Effect.NONE, "CONFIG", "shop", False),
    "supvisors.start_process": (Effect.NONE, "CONFIG", "shop:web", "", False),
    "supvisors.start_any_process": (Effect.NONE, "CONFIG", "shop:", "", False),
    "supvisors.start_args": (Effect.NONE, "shop:web_0", "", False),
    "supvisors.restart_sequence": (Effect.NONE, False),
    "supvisors.update_numprocs": (Effect.NONE, "web", 4),
    "supvisors.enable": (Effect.NONE, "shop:web"),
    "supvisors.conciliate": (Effect.NONE, "STOP"),
    "supvisors.end_sync": (Effect.NONE,),
    "supvisors.forget_instance": (Effect.NONE, "n2"),
    "supvisors.reread_rules": (Effect.NONE,),
    "supvisors.change_log_level": (Effect.NONE, "info"),
    "supvisors.enable_host_statistics": (Effect.NONE, False),
    "supvisors.enable_process_statistics": (Effect.NONE, False),
    "supvisors.update_collecting_period": (Effect.NONE, 10.0),
    "supervisor.stopProcess": (Effect.STOPS_ALL, "shop:web"),
    "supvisors.stop_process": (Effect.STOPS_ALL, "shop:web"),
    "supvisors.stop_application": (Effect.STOPS_ALL, "shop"),
    "supervisor.stopProcessGroup": (Effect.STOPS_LOCAL, "shop"),
    "supervisor.stopAllProcesses": (Effect.STOPS_LOCAL,),
    "supvisors.restart_process": (Effect.RESTARTS, "CONFIG", "shop:web"),
    "supvisors.restart_application": (Effect.RESTARTS, "CONFIG", "shop"),
    "supervisor.signalProcess": (Effect.KILLS, "shop:web", "KILL"),
    "supervisor.signalProcessGroup": (Effect.KILLS, "shop", "KILL"),
    "supervisor.signalAllProcesses": (Effect.KILLS, "KILL"),
    "supvisors.disable": (Effect.DISABLES, "shop:web"),
    "supervisor.restart": (Effect.RELOADS,),
    "supvisors.restart": (Effect.RELOADS,),
    "supervisor.shutdown": (Effect.ENDS_NODE,),
    "supvisors.shutdown": (Effect.ENDS_CLUSTER,),
}
INCORRECT_PARAMETERS = 2
SUCCESS = 80

# A script that begins with HOLD waits while the flag "hold" is set, and names its host in the flag "held".
HOLD = f"""#!/bin/sh
[ ! -e {FOLDER}/flags/hold ] || echo $PROBE_HOST >>{FOLDER}/flags/held
while [ -e {FOLDER}/flags/hold ]; do sleep 0.1; done
"""
HELD = Path(FOLDER, "flags/held")
WEB = f"[program:web]\ncommand={FOLDER}/held-probe\nreplicas=3\nready_check=log:ready\nready_timeout=600\n"
REPLICAS = {"web_0", "web_1", "web_2"}

hosts = n1, n2 = cluster(2)
codes = (f"v{number}" for number in itertools.count(1))
pool = futures.ThreadPoolExecutor(len(METHODS))


def call(host: Host, method: str, *args: Any) -> Any:
    """Returns the result of a method, or None if the daemon refuses the call."""
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(ROLLOUT_PATIENCE)
        connection.sock.connect(f"{host.disk}.run/supervisor.sock")
        connection.request("POST", "/RPC2", xmlrpc.client.dumps(args, method), {"Content-Type": "text/xml"})
        response = connection.getresponse()
        if response.status == http.client.SERVICE_UNAVAILABLE:  # An upgrade has interrupted the call.
            return None
        try:
            return xmlrpc.client.loads(response.read().decode())[0][0]
        except xmlrpc.client.Fault as fault:
            if fault.faultCode == INCORRECT_PARAMETERS or "context canceled" in fault.faultString:
                wrong(f"{method} answers {fault.faultString}")
            return None


def pids() -> set[int]:
    return {probe.pid for probe in live()}


def names() -> set[str]:
    return {probe.name for probe in live()}


def places() -> set[str]:
    return {probe.host for probe in live()}


class Command(NamedTuple):
    line: str
    is_done: Callable[[], bool]  # This must be true when the command ends with 0.
    is_held: Callable[[], object] = HELD.read_text


def prepare_deploy() -> Command:
    code = next(codes)
    return Command(app(code, WEB) + " --soak 0", lambda: all(probe.code == code for probe in live()))


def prepare_rollback() -> Command:
    code = live()[0].code
    n1.roll_out(prepare_deploy().line)
    return Command("rollback shop", lambda: all(probe.code == code for probe in live()))


def prepare_restart() -> Command:
    before = pids()
    return Command("restart shop", lambda: not before & pids())


def prepare_drain() -> Command:
    n1.roll_out("rebalance shop")
    return Command("drain n2", lambda: "n2" not in places())


def prepare_rebalance() -> Command:
    n1.roll_out("drain n2")
    n1.must("undrain n2")
    return Command("rebalance shop", lambda: sum(probe.host == "n1" for probe in live()) < len(REPLICAS))


def prepare_upgrade() -> Command:
    n1.roll_out("rebalance shop")
    # An upgrade waits for a migration, so the flag holds the migration of another app.
    blog = app("blog", "[program:idle]\ncommand=sleep 86400\n", f"nodes=n1\nprepare_once={FOLDER}/hold", name="blog")
    wait(lambda: "deploying" not in n1.ctl("apps blog").text, "the end of the last migration")
    flag("hold")
    pool.submit(n1.ctl, blog + " --soak 0", limit=ROLLOUT_PATIENCE)
    wait(HELD.read_text, "the migration")
    start = len(n1.log())
    return Command(
        f"upgrade {DAEMON}",
        is_done=lambda: soon(PATIENCE, lambda: "supervisord upgraded" in n1.log()[start:]),
        is_held=lambda: "the upgrade waits" in n1.log()[start:],
    )


def prepare_move() -> Command:
    if live()[0].code != "sticky":
        n1.roll_out("undeploy shop --yes")
        n1.roll_out(app("sticky", WEB, "sticky=true\nshared=data/"))
        wait(lambda: runs("web", 3), "the sticky app")
        Path(f"/proc/{live()[0].pid}/root/srv/shop/shared/data/orders").touch()
    target = n2 if "n1" in places() else n1
    orders = Path(target.disk, "srv/shop/shared/data/orders")
    return Command(f"data move shop {target}", lambda: places() <= {target.name} and orders.exists())


# The move comes last, because it leaves the app sticky.
COMMANDS = {
    "deploy": prepare_deploy,
    "rollback": prepare_rollback,
    "restart": prepare_restart,
    "drain": prepare_drain,
    "rebalance": prepare_rebalance,
    "upgrade": prepare_upgrade,
    "move": prepare_move,
}


def check_completeness() -> None:
    offered = [name for name in call(n1, "system.listMethods") if name.startswith(("supervisor.", "supvisors."))]
    changing = {name for name in offered if "\nRole: read" not in call(n1, "system.methodHelp", name)}
    if differing := changing ^ METHODS.keys():
        wrong(f"METHODS must have one row for each changing method: {sorted(differing)}")


def revive(ended: list[Host]) -> None:
    wait(lambda: all(host.daemon.poll() is not None for host in ended), f"the shutdown of {ended}")
    for host in ended:
        host.boot()


def play(name: str, methods: list[str]) -> list[str]:
    """Calls methods of one effect during a command, and returns the violations. It leaves the app running."""
    effect = METHODS[methods[0]][0]
    title = f"{name} with {methods[0] if len(methods) == 1 else 'the methods without an effect'}"
    violations = []

    def expect(is_true: object, complaint: str) -> None:
        if not is_true:
            violations.append(f"{title}: {complaint}; {picture()} runs")
            say(violations[-1])

    HELD.write_text("")
    HELD.chmod(0o666)
    command = COMMANDS[name]()
    wait(lambda: runs("web", 3), f"the app before {title}")
    flag("hold")
    running = pool.submit(lambda: (n1.ctl(command.line, limit=ROLLOUT_PATIENCE), command.is_done()))
    wait(lambda: command.is_held() or running.done(), f"the beginning of {title}")
    if running.done():
        wrong(f"{title}: the flag does not hold the command: {running.result()}")
    host = n1 if HELD.read_text().startswith("n1") else n2
    before = live()
    calls = {}
    for method in methods:
        calls[method] = pool.submit(call, host, method, *METHODS[method][1:])
        # A restart cannot end while the flag holds its replicas.
        futures.wait([calls[method]], 2 if effect == Effect.RESTARTS else PATIENCE)
    flag("hold", False)

    replies = {method: pending.result() for method, pending in calls.items()}
    reply = replies[methods[0]]
    if reply and effect == Effect.RESTARTS:
        expect(not pids() & {probe.pid for probe in before}, "the method succeeds, but has not restarted all replicas")
    if reply and effect in (Effect.ENDS_NODE, Effect.ENDS_CLUSTER):
        revive([host] if effect == Effect.ENDS_NODE else hosts)
    result, is_done = running.result()
    say(f"{title} on {host}: status {result.status}, {'refused' if reply is None else 'accepted'}")
    expect(result.status != EXIT_TIMED_OUT, f"the command does not end: {result.text}")
    expect(result.status != 0 or is_done, f"status 0 is false: {result.text}")
    expect(result.status == 0 or effect != Effect.NONE, f"the command fails: {result.text}")
    for method in replies.keys() & {"supervisor.reloadConfig", "supervisor.reloadGroup"}:
        expect(replies[method] == [[[], [], []]], f"{method} answers {replies[method]}")
    need(whole(*hosts), f"the cluster is not complete after {title}")

    stopped = set()
    if reply and effect == Effect.STOPS_ALL:
        stopped = REPLICAS
    if reply and effect == Effect.STOPS_LOCAL:
        stopped = {row["name"] for row in reply if row["status"] == SUCCESS}
    if effect == Effect.DISABLES:
        expect(not reply or host.name not in places(), "the disabled program runs")
        call(host, "supvisors.enable", "shop:web")
    expect(soon(PATIENCE, lambda: names() >= REPLICAS - stopped), "a replica is down that no user has stopped")
    if stopped:
        expect(not soon(1, lambda: names() & stopped), "the stop is undone")
    if stopped or violations:
        n1.ctl("start shop")
    if name == "drain":
        n1.ctl("undrain n2")
    if not soon(PATIENCE, is_at_rest):
        wrong(f"{title}: the app does not recover: {picture()}: {n1.ctl('apps shop').text}")
    return violations


def is_at_rest() -> bool:
    """Reports whether all replicas run one version, and no roll-out is under way."""
    if not runs("web", 3) or len({probe.code for probe in live()}) > 1:
        return False
    # The state "ok" would be too strict, because the kills of earlier pairs may count as a crash loop.
    return all(
        (shop := host.apps().get("shop"))
        and shop["state"] != "deploying"
        and [replica["state"] for replica in shop["programs"][0]["replicas"]] == ["RUNNING"] * 3
        for host in hosts
    )


def main(commands: list[str], methods: list[str]) -> None:
    check_completeness()
    for file, text in {"held-probe": "echo ready\nexec ./probe", "hold": ""}.items():
        Path(FOLDER, file).write_text(f"{HOLD}{text}\n")
        Path(FOLDER, file).chmod(0o755)
    n1.roll_out(prepare_deploy().line)
    wait(is_at_rest, "the first version")
    shared = [method for method in methods if METHODS[method][0] == Effect.NONE]
    rounds = [shared, *([method] for method in methods if method not in shared)]
    violations = [text for name in commands for batch in rounds if batch for text in play(name, batch)]
    if violations:
        wrong("; ".join(violations))
    right(f"{len(commands) * len(methods)} pairs leave the app as its users have asked")


if __name__ == "__main__":
    main(sys.argv[1:2] or list(COMMANDS), sys.argv[2:] or list(METHODS))
