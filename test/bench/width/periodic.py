"""The scenarios in which the daemon works on its own timers: jobs and health checks."""

import contextlib
import socketserver
import threading
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from width.node import Failure, Node, Reply
from width.operations import METRICS, Operation, Setup, ctl, labelled, launch, names, program, rest

PERIOD = 10  # These are the seconds between two runs of a job, and the default of alive_period.
SECONDS = 2 * PERIOD


def expect_repeats(count: int, size: int, what: str) -> Reply:
    """Checks that each program has had its turn. A turn at either end of the measurement may fall outside it."""
    if count < size:
        raise Failure(f"{size} programs had only {count} {what} in {SECONDS} s")
    return Reply(note=f"{count:,} {what}")


def jobs(size: int) -> Iterator[Setup]:
    def count_runs(node: Node) -> Reply:
        before = len(node.daemon.stamp_lines())
        time.sleep(SECONDS)
        return expect_repeats(len(node.daemon.stamp_lines()) - before, size, "runs")

    running = Operation(f"{SECONDS} s of runs", count_runs, repeats=False, timed=True)
    distant_hour = (time.localtime().tm_hour + 12) % 24
    for label, schedule, waiting in (
        ("daily", f"0 {distant_hour} * * *", rest(SECONDS)),
        (f"every {PERIOD} s", f"*/{PERIOD} * * * * *", running),
    ):
        sections = "".join(
            f"[program:{name}]\ncommand=@BC@ now\nschedule={schedule}\nstdout_logfile=@S@\n" for name in names(size)
        )
        operations = labelled(
            label, launch(0), waiting, ctl("status", names(size)[-1], status=3), ctl("doctor"), METRICS
        )
        yield Setup(sections, operations)


class CheckHandler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        with contextlib.suppress(OSError):
            while self.rfile.readline().strip():
                pass
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok")


class CheckServer(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 4096


def count_opened_connections() -> int:
    """Asks the kernel, because a TCP check resets its connection before the server can accept it."""
    titles, values = (line.split() for line in Path("/proc/net/snmp").read_text().splitlines() if line[:4] == "Tcp:")
    return int(values[titles.index("ActiveOpens")])


def checks(size: int) -> Iterator[Setup]:
    def count_checks(node: Node) -> Reply:
        before = count_opened_connections()
        rest(SECONDS).run(node)
        return expect_repeats(count_opened_connections() - before, size, "checks")

    checking = replace(rest(SECONDS), run=count_checks)
    with CheckServer(("127.0.0.1", 0), CheckHandler) as server:
        address = f"127.0.0.1:{server.server_address[1]}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            # A single failed check restarts its program, which fails the measurement.
            for label, option, waiting in (
                ("no checks", "", rest(SECONDS)),
                ("HTTP", f"alive_check=http://{address}/\nalive_failures=1", checking),
                ("TCP", f"alive_check=tcp://{address}\nalive_failures=1", checking),
            ):
                sections = "".join(program(name, option) for name in names(size))
                yield Setup(sections, labelled(label, launch(size), waiting))
        finally:
            server.shutdown()
