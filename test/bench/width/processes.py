"""The scenarios with many programs, and with many replicas of one program."""

import socket
import subprocess
from collections.abc import Iterator
from dataclasses import replace

from machine import cpu_seconds
from width.node import GATEWAY_PORT, PORT, Failure, Node, Reply, wait_until
from width.operations import (
    BACKUP,
    METRICS,
    Operation,
    Setup,
    call,
    change,
    ctl,
    get,
    in_supervisor,
    launch,
    names,
    program,
    rest,
    stop_and_start,
)


class Gateway:
    """The REST gateway in its own process, which counts as the client. It starts when it is first needed."""

    process: subprocess.Popen[bytes] | None = None

    def start(self, node: Node) -> None:
        if self.process:
            return
        command = [*node.target.cmd, "rest", "-u", f"http://127.0.0.1:{PORT}", "-p", str(GATEWAY_PORT)]
        self.process = node.cleanups.enter_context(subprocess.Popen(command, stderr=subprocess.DEVNULL))
        node.cleanups.callback(self.process.kill)
        wait_until(self.is_listening, "the gateway")

    def is_listening(self) -> bool:
        if self.process and self.process.poll() is not None:
            raise Failure(f"the gateway has ended with status {self.process.returncode}")
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", GATEWAY_PORT)) == 0

    def list_processes(self, node: Node) -> Reply:
        assert self.process
        before = cpu_seconds(self.process.pid)
        reply = node.request("/supervisor/getAllProcessInfo", GATEWAY_PORT).expect("p0000")
        return Reply(reply.output, cpu_seconds(self.process.pid) - before)


def procs(size: int) -> Iterator[Setup]:
    last = names(size)[-1]
    multicall = [{"methodName": "supervisor.getProcessInfo", "params": [name]} for name in names(size)[::5]]
    gateway = Gateway()
    operations = [
        launch(size),
        *in_supervisor(
            ctl("status", "RUNNING", size),
            ctl("status p0000", "RUNNING"),
            ctl("pid all", "\n", size),
            ctl("avail", "in use", size),
            ctl("reread", "No config updates"),
            ctl("tail p0000"),
            ctl("restart p0000", "started"),
            call("supervisor.getState", expected="RUNNING"),
            call("supervisor.getAllProcessInfo", expected="RUNNING", times=size),
            call("supervisor.getAllConfigInfo", expected=last),
            call("system.multicall", multicall, expected="RUNNING", times=len(multicall)),
            call("supervisor.signalAllProcesses", "WINCH", expected=">OK<", times=size),
            get("/"),
            get("/index.html"),
            rest(10),
        ),
        get("/supervisor/getAllProcessInfo", last),
        Operation("getAllProcessInfo through the gateway", gateway.list_processes, prepare=gateway.start),
        METRICS,
        ctl("status -o json", last),
        ctl("status -o wide", "RUNNING", size),
        ctl("doctor"),
        ctl("logs"),
        ctl("history", "RUNNING"),
        ctl("why p0000", "p0000"),
        ctl("plan"),
        ctl("services"),
        ctl("top", last),
        BACKUP,
        *in_supervisor(*stop_and_start("all", size)),
    ]
    yield Setup("".join(map(program, names(size))), operations, in_supervisor=True)


def replicas(size: int) -> Iterator[Setup]:
    def ensure_started(node: Node) -> None:
        if not node.children():
            node.ctl("start", "web")

    operations = [
        launch(size),
        ctl("status", "RUNNING", size),
        ctl("apps"),
        ctl("doctor"),
        ctl("logs web"),
        ctl("why web:web_0", "web_0"),
        ctl("restart web:web_0", "started"),
        ctl("reread", "No config updates"),
        METRICS,
        rest(10),
        *stop_and_start("web", size),
        replace(change(f"scale web={size - 1}", size - 1, prepare=ensure_started), name="scale down by one"),
    ]
    yield Setup(f"[program:web]\ncommand=@BC@ sleep\nstartsecs=0\nreplicas={size}\n", operations)
