"""The programs of the site, and the ledger in which they record their lives. Nothing here asks a daemon."""

import math
import os
import signal
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from network import send

from .sets import LAUNCHER, PREPARATION

# Usage: program PROGRAM EDITION KIND
#
# An exclusive program locks a file that is named after PROGRAM, so the lock also covers a renamed successor. The
# database takes a while to stop, so that other events can fall into a restart.
PROGRAM = """#!/bin/sh
folder=$(dirname "$0") program=$1 edition=$2 kind=$3
note() { echo "$(date +%s.%N) $1 $$ ${MAIN_PID:-$$} $program ${SUPERVISOR_PROCESS_NAME:-$program} $PROBE_HOST $edition" >>"$folder/ledger"; }
fail() { note fail; echo "$program has crashed" >&2; exit 1; }
stop() { [ "$program" != db ] || sleep 1.5 9>&-; note end; exit 0; }
trap fail USR1
trap stop TERM
if [ "$edition" = broken ] || [ -e "$folder/crash-$program" ]; then fail; fi
if [ "$kind" = exclusive ]; then
    exec 9>>"$folder/lock-$program"
    flock -n 9 || note twice
fi
note begin
case $kind in
job) note end ;;
step) sleep 1; note done ;;
*) read -r _ <>"$folder/never" ;;
esac
"""

# Usage: launch COMMAND...
#
# The last line keeps the shell from replacing itself with the command.
LAUNCH = """#!/bin/sh
MAIN_PID=$$ "$@"
exit
"""


@dataclass
class Life:
    """One process, from the note of its start. The times are those of time.time."""

    program: str
    name: str  # the name of the process, such as worker_1
    host: str
    edition: str
    pid: int
    main_pid: int  # the child of the daemon, which is the start script if there is one
    began: float
    ended: float = math.inf
    has_failed: bool = False
    has_succeeded: bool = False  # Only a step can succeed.

    def is_alive_at(self, moment: float) -> bool:
        return self.began <= moment < self.ended

    def __str__(self) -> str:
        return f"{self.name}@{self.host}"


def _exists(pid: int) -> bool:
    """Reports whether a process exists, and is no zombie."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except (OSError, IndexError):
        return False


class Ledger:
    """Follows the notes of the programs. A process that is killed writes no note, so /proc gives its end."""

    def __init__(self, folder: Path) -> None:
        folder.mkdir()
        self._folder = folder
        self.script = folder / "program"
        self.script.write_text(PROGRAM)
        self.script.chmod(0o755)
        (folder / LAUNCHER).write_text(LAUNCH)
        (folder / LAUNCHER).chmod(0o755)
        os.mkfifo(folder / "never")
        (folder / "ledger").touch()
        self._notes = open(folder / "ledger")
        self._lock = threading.Lock()  # It guards the file and the following attributes.
        self._partial_note = ""  # A reader can see the beginning of a write before its end.
        self._lives: list[Life] = []
        self._overlaps: list[str] = []
        threading.Thread(target=self._follow, daemon=True).start()

    def _follow(self) -> None:
        while True:
            self.lives()
            time.sleep(0.25)

    def _add_note(self, note: str) -> None:
        moment, kind, pid, main_pid, program, name, host, edition = note.split()
        if kind == "twice":
            self._overlaps.append(f"{name} began on {host} while another copy or its predecessor ran")
            return
        life = next((each for each in reversed(self._lives) if each.pid == int(pid)), None)
        if life is None or kind == "begin":
            life = Life(
                program=program,
                name=name,
                host=host,
                edition=edition,
                pid=int(pid),
                main_pid=int(main_pid),
                began=float(moment),
            )
            self._lives.append(life)
        if kind != "begin":
            life.ended = float(moment)
            life.has_failed = kind == "fail"
            life.has_succeeded = kind == "done"

    def lives(self, program: str = "") -> list[Life]:
        """Returns the lives of one program, or else of all supervised programs, oldest first."""
        with self._lock:
            *notes, self._partial_note = (self._partial_note + self._notes.read()).split("\n")
            for note in notes:
                self._add_note(note)
            for life in self._lives:
                if life.ended == math.inf and not _exists(life.pid):
                    life.ended = time.time()
            if program:
                return [life for life in self._lives if life.program == program]
            return [life for life in self._lives if life.program != PREPARATION]

    def alive(self, program: str = "") -> list[Life]:
        """Returns the processes that run now, except the brief runs of the job."""
        return [life for life in self.lives(program) if life.ended == math.inf and life.program != "backup"]

    def overlaps(self) -> list[str]:
        """Describes each start of an exclusive program that found its lock taken."""
        self.lives()
        with self._lock:
            return list(self._overlaps)

    def last_change(self) -> float:
        """Returns the time of the latest start or end, except those of the job and of failed starts."""
        lives = [life for life in self.lives() if life.program != "backup" and life.began < life.ended]
        return max((life.began if life.ended == math.inf else life.ended for life in lives), default=0.0)

    def crash(self, program: str, seconds: float) -> None:
        """Makes the processes of a program crash, and its starts fail for some time."""
        flag = self._folder / f"crash-{program}"
        flag.touch()
        send(signal.SIGUSR1, (life.pid for life in self.alive(program)))
        time.sleep(seconds)
        flag.unlink(missing_ok=True)
