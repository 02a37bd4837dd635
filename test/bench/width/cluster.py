"""The scenarios in which the daemon is a cluster of one node, with its further APIs or with rules."""

import contextlib
from collections.abc import Iterator
from dataclasses import replace

from width.events import Subscriber
from width.node import AGENT_PORT, DEVICE_PORT, EVENT_PORT, PORT, Node, Reply
from width.operations import (
    CHECK,
    METRICS,
    Operation,
    Setup,
    call,
    change,
    ctl,
    get,
    labelled,
    launch,
    names,
    program,
    rest,
)

CLUSTER = f"[rpcinterface:supvisors]\nsupvisors_list=<n1>127.0.0.1:{PORT}\nsynchro_options=LIST\n"
EVENTS_OF_RESTART = 4  # A process passes through STOPPING, STOPPED, STARTING and RUNNING.


def with_subscribers(operation: Operation, count: int, events: int) -> Operation:
    """Adds WebSocket clients to an operation. Each must receive a number of events, and stay connected."""

    def run(node: Node) -> Reply:
        with contextlib.ExitStack() as stack:
            subscribers = [stack.enter_context(contextlib.closing(Subscriber())) for _ in range(count)]
            reply = operation.run(node)
            for subscriber in subscribers:
                subscriber.expect(events)
        return replace(reply, note=f"still connected after {subscribers[0].events:,} events")

    return replace(operation, name=f"{operation.name}, {count} WebSocket{'s' * (count > 1)}", run=run)


def apis(size: int) -> Iterator[Setup]:
    last = names(size)[-1]
    restart = change("restart all", size)
    sections = (
        f"{CLUSTER}event_link=WS\nevent_port={EVENT_PORT}\n"
        f"[rest:device]\nport=127.0.0.1:{DEVICE_PORT}\napis=device\n"
        f"[rest:agent]\nport=127.0.0.1:{AGENT_PORT}\napis=agent\n"
    )
    operations = [
        launch(size),
        *labelled(
            "device",
            get("/v1/healthy", port=DEVICE_PORT),
            get("/v1/device", last, DEVICE_PORT),
            get("/v1/apps/p0000", port=DEVICE_PORT),
            get("/v2/state/status", last, DEVICE_PORT),
            get("/v2/applications/state", last, DEVICE_PORT),
            get("/v2/containerId", last, DEVICE_PORT),
        ),
        *labelled(
            "agent",
            get("/status", port=AGENT_PORT),
            get("/node", port=AGENT_PORT),
            get("/service", last, AGENT_PORT),
            get("/service/config", port=AGENT_PORT),
            get("/service/configstate", last, AGENT_PORT),
            get("/service/policy", port=AGENT_PORT),
            get("/agreement", port=AGENT_PORT),
            get("/eventlog", port=AGENT_PORT),
            get("/eventlog/surface", port=AGENT_PORT),
        ),
        call("supvisors.get_all_process_info", expected=last),
        call("supvisors.get_all_applications_info", expected=last),
        call("supvisors.get_all_local_process_info", expected=last),
        call("supvisors.get_all_instances_info", expected="RUNNING"),
        call("supvisors.get_conflicts"),
        METRICS,
        ctl("status", "RUNNING", size),
        ctl("sstatus", "RUNNING", size),
        ctl("apps"),
        ctl("application_info", last),
        ctl("nodes", "n1"),
        ctl("doctor"),
        ctl("restart p0000", "started"),
        rest(20),
        with_subscribers(rest(20), 1, events=0),
        restart,
        with_subscribers(restart, 1, EVENTS_OF_RESTART * size),
        with_subscribers(restart, 10, EVENTS_OF_RESTART * size),
    ]
    yield Setup(sections + "".join(map(program, names(size))), operations)


def application_rules(selector: str, patterns: list[str]) -> str:
    sequence = "<start_sequence>1</start_sequence>"
    programs = "".join(f'<program pattern="{pattern}">{sequence}</program>' for pattern in patterns)
    return f"<application {selector}>{sequence}<programs>{programs}</programs></application>"


def rules_setup(label: str, size: int, groups: dict[str, list[str]], applications: str) -> Setup:
    sections = f"{CLUSTER}rules_files=rules.xml\n"
    sections += "".join(program(name, "autostart=false") for name in names(size))
    sections += "".join(f"[group:{group}]\nprograms={','.join(members)}\n" for group, members in groups.items())
    first = f"{next(iter(groups))}:p0000"
    operations = labelled(
        label,
        launch(size),
        CHECK,
        ctl("reread_rules"),
        ctl("reread", "No config updates"),
        ctl("update"),
        ctl("doctor"),
        ctl("apps"),
        ctl("sstatus", "RUNNING", size),
        ctl("status", "RUNNING", size),
        ctl("process_rules", names(size)[-1]),
        ctl("application_rules", list(groups)[-1]),
        ctl(f"why {first}", "p0000"),
        ctl(f"restart {first}", "started"),
        METRICS,
        rest(10),
    )
    return Setup(sections, operations, files={"rules.xml": f"<root>{applications}</root>"})


def rules(size: int) -> Iterator[Setup]:
    """The patterns select first the programs of one application, and then applications of one program each."""
    patterns = [rf"{name}_?\d*" for name in names(size)]
    yield rules_setup("programs", size, {"app": names(size)}, application_rules('name="app"', patterns))

    groups = {f"app_{name}": [name] for name in names(size)}
    applications = "".join(application_rules(f'pattern="^{group}.*"', [r"p\d+"]) for group in groups)
    yield rules_setup("applications", size, groups, applications)
