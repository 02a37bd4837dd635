"""The scenarios that read a long log and a long history."""

import random
import shlex
import time
from collections.abc import Iterator
from dataclasses import replace

from width.node import Failure, Node, Reply, wait_until
from width.operations import BACKUP, Operation, Setup, call, ctl, in_supervisor, launch, names, program

BLOCK_LINES = 10_000
LAST_LINE = "the last line\n"
# Each pattern matches one line of a block. The first is the baseline. The values are the same search for GNU grep.
PATTERNS = {
    "Timeout": "Timeout",
    "(?i)timeout": "-i timeout",
    "Timeout|panic": "'Timeout|panic'",
    '" 5[0-9][0-9] ': "'\" 5[0-9][0-9] '",
    r"\d+ error": "'[0-9]+ error'",
}

HISTORY_PROGRAMS = 100
EVENTS_OF_CYCLE = 4 * HISTORY_PROGRAMS  # A stop and a start of all programs record this many events.


def access_log() -> str:
    """Returns a block of 1 MB that resembles a web server's log."""
    numbers = random.Random(1)
    lines = []
    for index in range(BLOCK_LINES):
        status, remark = (500, "Timeout 7 error") if index == 7 else (200, "ok")
        lines.append(
            f"10.0.{numbers.randrange(100, 256)}.{numbers.randrange(100, 256)} - - "
            f'[05/Jan/2027:10:{index % 60:02}:{index % 59:02} +0000] "GET /items/{numbers.randrange(10**4):04} '
            f'HTTP/1.1" {status} {numbers.randrange(100, 1000)} "Firefox/140.0" {remark}\n'
        )
    return "".join(lines)


def write_last_line(node: Node) -> None:
    """Lets the program echo a line after its earlier output, and waits until the log has it."""

    def log_end() -> tuple[int, bool]:
        try:
            with (node.folder / "web.log").open("rb") as file:
                file.seek(max(0, file.seek(0, 2) - len(LAST_LINE)))
                return file.tell(), file.read() == LAST_LINE.encode()
        except FileNotFoundError:  # The log is being rotated.
            return 0, False

    before = log_end()
    node.call("supervisor.sendProcessStdin", "web", LAST_LINE)
    wait_until(lambda: (end := log_end()) != before and end[1], "the last line of the log")


def write_log(node: Node) -> Reply:
    node.call("supervisor.startProcess", "web")
    write_last_line(node)
    return Reply()


def write_recent_line(node: Node) -> None:
    time.sleep(3)  # All earlier lines become too old for --since 2s.
    write_last_line(node)


def searches(pattern: str, matches: int) -> list[Operation]:
    """Returns a search by the daemon, and the same search by GNU grep."""

    def expect_matches(reply: Reply) -> Reply:
        if (lines := reply.output.count(b"\n")) != matches:
            raise Failure(f"expected {matches} lines, but found {lines}")
        return reply.expect("Timeout", matches)

    def search(node: Node) -> Reply:
        return expect_matches(node.ctl("logs", "web", "--grep", pattern))

    def grep(node: Node) -> Reply:
        paths = map(str, node.folder.glob("web.log*"))
        return expect_matches(node.run("grep", "-hE", *shlex.split(PATTERNS[pattern]), *paths))

    baseline = "" if pattern == "Timeout" else "logs --grep Timeout"
    return [
        Operation(f"logs --grep {shlex.quote(pattern)}", search, baseline=baseline),
        Operation(f"grep -E {PATTERNS[pattern]}", grep),
    ]


def logs(size: int) -> Iterator[Setup]:
    # The last cat echoes the standard input. Rotation keeps the default of 50 MB, with enough files for all lines.
    section = (
        f"[program:web]\ncommand=sh -c 'for i in $(seq {size}); do cat @D@/block; done; exec cat'\nautostart=false\n"
        f"startsecs=0\nstdout_logfile=@D@/web.log\nstdout_logfile_backups={size // 50 + 1}\n"
    )
    operations = [
        launch(0),
        Operation("writing the log", write_log, repeats=False, required=True, in_supervisor=True),
        *(operation for pattern in PATTERNS for operation in searches(pattern, size)),
        ctl("logs web", "\n", 100),
        ctl("logs web -n 10000", "\n", 10_000),
        replace(ctl("logs web --since 1d", "\n", size * BLOCK_LINES), name="printing all lines", shows_rate=True),
        replace(ctl("logs web --since 2s", LAST_LINE), prepare=write_recent_line),
        *in_supervisor(
            ctl("tail web", LAST_LINE),
            ctl("tail -1000000 web", LAST_LINE),
            *(
                replace(
                    call("supervisor.readProcessStdoutLog", "web", 0, count, expected="HTTP/1.1"),
                    name=f"supervisor.readProcessStdoutLog of {count:,} bytes",
                )
                for count in (10**5, 10**6, 10**7)
            ),
        ),
    ]
    yield Setup(section, operations, files={"block": access_log()}, in_supervisor=True)


def record_recent_events(node: Node) -> None:
    time.sleep(3)  # All earlier events become too old for --since 2s.
    node.ctl("restart", "p0000")


def history(size: int) -> Iterator[Setup]:
    cycles = max(1, size // EVENTS_OF_CYCLE)
    events = cycles * EVENTS_OF_CYCLE

    def write_history(node: Node) -> Reply:
        for _ in range(cycles):
            node.call("supervisor.stopAllProcesses")
            node.call("supervisor.startAllProcesses")
        return Reply()

    operations = [
        launch(HISTORY_PROGRAMS),
        Operation("writing the history", write_history, repeats=False, required=True),
        ctl("history", "\n", 100),
        ctl("history p0000", "p0000"),
        ctl("history 'nobody*'"),
        ctl("history --by nobody"),
        replace(ctl("history --since 2s", "p0000"), prepare=record_recent_events),
        ctl("history --since 1d", "\n", events),
        ctl("history --since 1d -o json", "p0000", 4 * cycles),
        ctl("history --until 1h"),
        ctl("why p0000", "p0000"),
        ctl("doctor"),
        ctl("crashes"),
        ctl("status", "RUNNING", HISTORY_PROGRAMS),
        Operation("grep -r p0000", lambda node: node.run("grep", "-rh", "p0000", "state")),
        BACKUP,
        Operation("tar cz", lambda node: node.run("tar", "cz", "state")),
        replace(
            launch(HISTORY_PROGRAMS),
            name="launch with that history",
            prepare=lambda node: node.daemon.stop(),
            required=False,
        ),
    ]
    sections = "".join(program(name, logfile="NONE") for name in names(HISTORY_PROGRAMS))
    yield Setup(sections, operations, daemon_options="history_maxbytes=200MB")
