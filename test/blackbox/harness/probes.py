"""An app for the hosts of hosts.py. What it runs is read from /proc and from its own notes, never from the daemon."""

import contextlib
import os
import signal
from pathlib import Path
from typing import NamedTuple

from hosts import FOLDER, sh
from network import send

# Usage: probe [lock] [job SECONDS | serve]
#
# The probe fails at its start while the flag down, down-HOST or down-CODE is set. With "lock", it notes "twice" if a
# process of the same name runs on any host. With "job", it ends after SECONDS. With "serve", it becomes the script
# ./server, which the caller adds to the version.
PROBE = """
note() { echo "$(date +%s.%N) $1 $SUPERVISOR_PROCESS_NAME $PROBE_HOST $PROBE_CODE" >>$folder/events; }
for flag in down down-$PROBE_HOST down-$PROBE_CODE; do
    [ ! -e $folder/flags/$flag ] || { note fail; echo no database >&2; exit 1; }
done
if [ "$1" = lock ]; then
    shift
    exec 9>>$folder/flags/lock-$SUPERVISOR_PROCESS_NAME
    flock -n 9 || note twice
fi
if [ "$1" = job ]; then
    trap 'note killed; kill $!; exit 1' TERM
    note job
    PROBE_CODE= sleep $2 &
    wait
    note done
    exit
fi
note begin
[ "$1" != serve ] || exec ./server
exec sleep 86400
"""

WEB = "[program:web]\ncommand=./probe\nreplicas=3\n"

sh(f"cd {FOLDER}; mkdir -m 777 flags; touch events; chmod 666 events")


class Probe(NamedTuple):
    name: str
    host: str
    code: str
    pid: int
    env: dict[str, str]


class Event(NamedTuple):
    time: float
    kind: str
    name: str
    host: str
    code: str


def app(code: str, programs: str = WEB, options: str = "", name: str = "shop") -> str:
    """Writes a version whose probes identify themselves by code, and returns the command that deploys it."""
    folder = Path(FOLDER, code)
    folder.mkdir(exist_ok=True)
    (folder / "supvisors.conf").write_text(f"[app:{name}]\nuser=nobody\nsoak=1\n{options}\n{programs}")
    (folder / "probe").write_text(f"#!/bin/sh\nfolder={FOLDER}\nexport PROBE_CODE={code}{PROBE}")
    (folder / "probe").chmod(0o755)
    return f"deploy ./{code}"


def flag(name: str, on: bool = True) -> None:
    """Creates or removes a file in the folder flags."""
    path = Path(FOLDER, "flags", name)
    if on:
        path.touch()
    else:
        path.unlink(missing_ok=True)


def live(program: str = "") -> list[Probe]:
    """Returns the running probes whose names begin with program, sorted. Jobs are left out."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            if Path("/proc", pid, "comm").read_bytes() not in (b"sleep\n", b"server\n"):
                continue
            variables = Path("/proc", pid, "environ").read_text(errors="replace").split("\0")
            env = dict(variable.split("=", 1) for variable in variables if "=" in variable)
            if env.get("PROBE_CODE") and (name := env["SUPERVISOR_PROCESS_NAME"]).startswith(program):
                found.append(Probe(name, env["PROBE_HOST"], env["PROBE_CODE"], int(pid), env))
    return sorted(found)


def runs(program: str, count: int, code: str | None = None) -> bool:
    """Reports whether each of count replicas runs exactly once, and with this code if one is given."""
    found = live(program)
    names = sorted(f"{program}_{i}" for i in range(count))
    return [probe.name for probe in found] == names and all(code in (None, probe.code) for probe in found)


def picture() -> str:
    """Describes what runs, for a message."""
    return " ".join(f"{probe.name}@{probe.host}({probe.code})" for probe in live()) or "nothing"


def events(*kinds: str) -> list[Event]:
    """Returns the probes' notes of these kinds, oldest first."""
    rows = map(str.split, Path(FOLDER, "events").read_text().split("\n")[:-1])
    return [Event(float(row[0]), *row[1:]) for row in rows if row[1] in kinds]


def crash(program: str = "") -> None:
    send(signal.SIGKILL, (probe.pid for probe in live(program)))
