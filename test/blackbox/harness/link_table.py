"""The links on which a cluster with default settings must stay calm, as docs/cluster/failures.md promises.

Usage: link_table.py ROW join|list follower|master SECONDS

test/nightly/links/run plays all rows. LOGS=FOLDER keeps the daemons' logs.
"""

import contextlib
import json
import os
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple, NoReturn

from hosts import FOLDER, ROLLOUT_PATIENCE, need, right, say, soon, wait, wrong
from link_lab import JOB, Lab, Watch
from on_call import LAPTOP
from probes import app, live
from slow_links import DSL, LOSSY, PERFECT, SATELLITE, Link, upload

MEGABYTE = 1_000_000
INTERRUPTION = 4  # seconds
# The extra second makes each interruption begin at another point between two ticks of the nodes.
INTERRUPTION_PERIOD = 61
LOG_LINES = 50_000


def rest(lab: Lab, seconds: float) -> None:
    time.sleep(seconds)


def interrupt_repeatedly(fault: Callable[[], contextlib.AbstractContextManager[None]], seconds: float) -> None:
    end = time.monotonic() + seconds
    while (left := end - time.monotonic()) > INTERRUPTION:
        with fault():
            time.sleep(INTERRUPTION)
        time.sleep(min(left, INTERRUPTION_PERIOD) - INTERRUPTION)


def fill_uplink(lab: Lab, seconds: float) -> None:
    size = upload(lab.remote.machine, LAPTOP, seconds)
    say(f"a foreign upload has carried {size * 8 / seconds / 1000:.0f} kbit/s")


def deploy_large_app(lab: Lab) -> None:
    command = app("large", "[program:large]\ncommand=./probe\nreplicas=3\n", name="large")
    Path(FOLDER, "large/blob").write_bytes(os.urandom(10 * MEGABYTE))
    output = lab.remote.roll_out(command)
    if not all(Path(host.disk, "srv/large/current/blob").exists() for host in lab.hosts):
        wrong(f"the deploy has left out a host: {output}")


def store_data(lab: Lab, name: str, options: str = "") -> bytes:
    """Deploys a sticky app, gives it 20 MB of data on the remote host, and returns the data."""
    program = f"[program:{name}]\ncommand=./probe\n"
    lab.remote.roll_out(app(name, program, f"shared=data/\nsticky=true\n{options}", name))
    if wait(lambda: live(name), f"the app {name}")[0].host != lab.remote.name:
        lab.remote.roll_out(f"data move {name} {lab.remote}")
    data = os.urandom(20 * MEGABYTE)
    Path(lab.remote.disk, f"srv/{name}/shared/data/blob").write_bytes(data)
    return data


def copy_data(lab: Lab) -> None:
    # A period far below the time of the transfer would rightly raise an alert about the age of the copy.
    data = store_data(lab, "copied", "copy_every=40")

    def has_arrived() -> bool:
        (status,) = json.loads(lab.others[0].must("data copied -o json"))
        return any(state["kind"] == "copy" and state["size"] == len(data) for state in status.get("states", []))

    need(soon(ROLLOUT_PATIENCE, has_arrived, pause=5), "the copy does not arrive")


def move_data(lab: Lab) -> None:
    data, target = store_data(lab, "moved"), lab.others[0]
    lab.remote.roll_out(f"data move moved {target}")
    if Path(target.disk, "srv/moved/shared/data/blob").read_bytes() != data:
        wrong("the move has changed the data")


def read_long_log(lab: Lab) -> None:
    script = f"base64 -w 150 /dev/urandom | head -n {LOG_LINES}; exec ./probe"
    lab.remote.roll_out(app("noisy", f'[program:noisy]\ncommand=sh -c "{script}"\nnodes={lab.remote}\n', name="noisy"))
    wait(lambda: live("noisy"), "the end of the output")
    status, text = lab.others[0].ctl(f"logs --stdout -n {LOG_LINES} noisy:*", limit=ROLLOUT_PATIENCE)
    lines = text.splitlines()
    if status or len(lines) != LOG_LINES:
        errors = [line for line in lines if " | " not in line]
        wrong(f"logs ended with status {status} after {len(lines)} of {LOG_LINES} lines: {errors}")


def run_transfers(lab: Lab, seconds: float) -> None:
    """Runs each transfer of the product to its end. A foreign upload fills the remaining time."""
    end = time.monotonic() + seconds
    for transfer in read_long_log, deploy_large_app, copy_data, move_data:
        began = time.monotonic()
        transfer(lab)
        say(f"{transfer.__name__} took {time.monotonic() - began:.0f} s")
    fill_uplink(lab, max(end - time.monotonic(), seconds / 10))


class Row(NamedTuple):
    link: Link
    meanwhile: Callable[[Lab, float], None]  # takes the number of seconds


ROWS = {
    "far": Row(SATELLITE, rest),
    "lossy": Row(LOSSY, rest),
    "upload": Row(DSL, fill_uplink),
    "transfers": Row(DSL, run_transfers),
    "pause": Row(PERFECT, lambda lab, seconds: interrupt_repeatedly(lab.wire.pause, seconds)),
    "dropout": Row(PERFECT, lambda lab, seconds: interrupt_repeatedly(lab.wire.dropout, seconds)),
}


def play(row: str, formed_by: str, role: str, seconds: float) -> NoReturn:
    """Plays a row while an ordinary program, an exclusive one and a job run behind its link, and ends the case."""
    lab = Lab(formed_by, role, ROWS[row].link)
    lab.deploy_shop(f"{JOB}nodes={lab.remote}\n")
    say("the cluster is ready")
    watch = Watch(lab)
    ROWS[row].meanwhile(lab, seconds)
    if incidents := watch.find_incidents():
        print(*[line for line in watch.read_logs() if "tick" not in line][:60], sep="\n")
        wrong("; ".join(incidents))
    right(f"no incident in {seconds:g} s")


def main() -> None:
    row, formed_by, role, seconds = sys.argv[1:]
    try:
        play(row, formed_by, role, float(seconds))
    finally:
        if folder := os.environ.get("LOGS"):
            os.makedirs(folder, exist_ok=True)
            for log in Path(FOLDER).glob("*.out"):
                shutil.copy(log, f"{folder}/{row}-{formed_by}-{role}-{log.name}")


if __name__ == "__main__":
    main()
