"""Holds a steady load on three hosts, and checks that their daemons and ingresses stay level while it lasts.

Workers restart, jobs run, visitors come and a dashboard is open all the time. Each round adds an update with new names,
the deploy of another app, and the undeploy of the previous one. It ends with a scrape and a sample of each host. After a
warm-up, the medians of the samples are compared between the two halves of the run.

Usage: steady.py [MINUTES]

A run of less than the default of 20 minutes may fail only because buffers with a limit are still filling.
"""

import contextlib
import itertools
import os
import statistics
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from hosts import Host, right, say, wrong
from on_call import Site, get, open_response
from probes import events
from visits import site, visit

ROUND_SECONDS = 8
WARM_UP = 0.3  # This share of the rounds belongs to neither half.


class Tolerance(NamedTuple):
    """By how much a figure may rise between the halves: a share of its first value, plus an amount."""

    share: float
    amount: float


# In a full run, the halves are about 50 rounds and 1,500 restarts apart.
TOLERANCES = {
    # The amount is for the records of ten undeployed apps, with the copies that the running deploys hold.
    "heap kB": Tolerance(0.1, 1000),
    "goroutines": Tolerance(0, 10),
    "descriptors": Tolerance(0, 8),
    "series": Tolerance(0, 40),
    "state files": Tolerance(0, 5),
    "state kB": Tolerance(0.1, 100),
    "CPU ms a round": Tolerance(0.3, 20),
    "ingress kB": Tolerance(0.1, 2000),
    "ingress descriptors": Tolerance(0, 8),
}

# These entries of the state folder may grow: the history until its retention, and the records of undeployed apps.
HISTORY = ("history", "usage.jsonl", "events.jsonl", "ledger.jsonl", "replica-logs.json")
REMOVALS = ("rollouts.json", "replicas.json")

SHOP = """replicas=3
[program:tick]
command=./probe job 0
schedule=*/2 * * * * *
"""

WORKER = """[program:worker-{host}]
command=sh -c 'echo one message; exec sleep 0.8'
startsecs=0
autorestart=true
"""

BATCH = """[program:batch-{host}-{number}]
command=sh -c 'echo out; echo err >&2; exec sleep 1000'
process_name=%(program_name)s-%(process_num)d
numprocs=2
startsecs=0
"""

Sample = dict[str, float]


def measure_state(host: Host) -> tuple[Counter[str], Counter[str]]:
    """Returns the numbers of files and of bytes in each entry of the state folder that may not grow."""
    counts: Counter[str] = Counter()
    sizes: Counter[str] = Counter()
    for parent, folders, files in os.walk(host.state):
        for path in (Path(parent, name) for name in folders + files):
            entry = path.relative_to(host.state).parts[0]
            if not entry.startswith(HISTORY) and not path.name.startswith(REMOVALS):
                with contextlib.suppress(FileNotFoundError):
                    sizes[entry] += path.lstat().st_size
                    counts[entry] += 1
    return counts, sizes


class Meter:
    """Takes the samples of one host."""

    def __init__(self, host: Host, token: str) -> None:
        self.host, self.token = host, token
        self.samples: list[Sample] = []
        self.cpu_seconds = 0.0
        # The pid is looked up once, so that a restart of the ingress fails the run instead of hiding its growth.
        (self.ingress,) = (pid for pid, command in host.processes().items() if "ingress" in command)

    def sample(self) -> None:
        lines = [line for line in get(self.host, "/metrics", self.token).splitlines() if not line.startswith("#")]
        series = {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines)}
        before, self.cpu_seconds = self.cpu_seconds, series["process_cpu_seconds_total"]
        counts, sizes = measure_state(self.host)
        status = Path(f"/proc/{self.ingress}/status").read_text()
        sample = {
            "heap kB": series["go_memstats_next_gc_bytes"] / 2000,  # The collector aims at twice the live heap.
            "goroutines": series["go_goroutines"],
            "descriptors": series["process_open_fds"],
            "series": len(series),
            "state files": counts.total(),
            "state kB": sizes.total() / 1000,
            "CPU ms a round": 1000 * (self.cpu_seconds - before),
            "ingress kB": int(status.split("RssAnon:")[1].split()[0]),
            "ingress descriptors": len(os.listdir(f"/proc/{self.ingress}/fd")),
        }
        self.samples.append(sample)

    def judge(self) -> list[str]:
        """Prints the figures of both halves, and returns those that have grown."""
        samples = self.samples[int(WARM_UP * len(self.samples)) :]
        halves = samples[: len(samples) // 2], samples[len(samples) // 2 :]
        grown = []
        for name, tolerance in TOLERANCES.items():
            first, second = (statistics.median(sample[name] for sample in half) for half in halves)
            print(f"{self.host} {name:20} {first:8.0f} {second:8.0f}")
            if second > first * (1 + tolerance.share) + tolerance.amount:
                grown.append(f"{name} on {self.host} from {first:.0f} to {second:.0f}")
        counts, sizes = measure_state(self.host)
        print(
            self.host, "stores", ", ".join(f"{name} ({counts[name]}, {size} B)" for name, size in sizes.most_common(9))
        )
        return grown


def keep_visiting(hosts: list[Host], statuses: Counter[str]) -> None:
    for number, host in enumerate(itertools.cycle(hosts)):
        statuses[visit(host, f"/item/{number}", seconds=30)[:3]] += 1
        time.sleep(0.1)


def watch_dashboard(host: Host, token: str) -> None:
    while True:  # Like a browser, the reader connects again if the daemon ends the stream.
        with open_response(host, "/ui/api/stream", token) as stream:
            while stream.read1():
                pass


def start_thread(work: Callable[[], None]) -> threading.Thread:
    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    return thread


def name_review_app(number: int) -> str:
    """Returns the name of a round's app. Each new name leaves the record of a removal, which may stay. So only every
    fifth name is new, which keeps those records from hiding other growth."""
    return f"review{number % 5 or number}"


def play_round(cluster: Site, number: int) -> None:
    for host in cluster.hosts:
        Path(host.disk, "lib/etc/conf.d/load.conf").write_text((WORKER + BATCH).format(host=host, number=number))
        host.must("update")
    host = cluster.hosts[number % len(cluster.hosts)]
    name = name_review_app(number)
    host.roll_out(site(name, domain=f"{name}.test", name=name) + " --soak 0")
    if not (answer := visit(host, domain=f"{name}.test", seconds=30)).startswith(f"200 {name}"):
        wrong(f"{name} answers {answer}")
    if number > 0:
        host.roll_out(f"undeploy {name_review_app(number - 1)} --yes")
    if number % 4 == 3:
        host.roll_out(site(f"v{number}", SHOP) + " --soak 0")
    get(host, "/ui/api/snapshot", cluster.token)


def main(minutes: float) -> None:
    cluster = Site(1, 2, 3)
    cluster.form()
    hosts = cluster.hosts
    hosts[0].roll_out(site("v0", SHOP))
    meters = [Meter(host, cluster.token) for host in hosts]
    statuses: Counter[str] = Counter()
    clients = [
        start_thread(lambda: keep_visiting(hosts, statuses)),
        start_thread(lambda: watch_dashboard(hosts[0], cluster.token)),
    ]
    began, rounds = time.monotonic(), 0
    while time.monotonic() < began + 60 * minutes:
        play_round(cluster, rounds)
        rounds += 1
        time.sleep(max(0, began + rounds * ROUND_SECONDS - time.monotonic()))
        for meter in meters:
            meter.sample()
        say(f"{hosts[0]}: " + ", ".join(f"{value:.0f} {name}" for name, value in meters[0].samples[-1].items()))

    grown = [text for meter in meters for text in meter.judge()]
    restarts, jobs = sum(host.log().count("spawned: 'worker") for host in hosts), len(events("done"))
    load = f"{rounds} rounds, {restarts} restarts, {jobs} jobs and {statuses.total()} visits"
    if grown:
        wrong(f"with {load}, these have grown: {'; '.join(grown)}")
    if min(restarts, jobs) < rounds or set(statuses) != {"200"} or not all(client.is_alive() for client in clients):
        wrong(f"the load has not lasted: {load}, with the statuses {dict(statuses)}")
    right(f"three hosts stay level during {load}")


if __name__ == "__main__":
    main(float(sys.argv[1]) if sys.argv[1:] else 20)
