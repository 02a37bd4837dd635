"""Measures one figure of docs/reference/performance.md. `test/nightly/links/run --figures` measures all of them.

Usage: link_figures.py kill|power default|quick follower|master
       link_figures.py idle default|quick ROUND_TRIP_MS bare|apps
"""

import sys
import time

from hosts import wait
from link_lab import Lab
from probes import events, live
from slow_links import Link

# docs/cluster/failures.md recommends the quick options for a LAN.
OPTIONS = {"default": "", "quick": "node_timeout=1\nownership_lease=5\n"}

SETTLING_SECONDS = 20
IDLE_SECONDS = 120
MONTH_SECONDS = 30 * 24 * 3600


def measure_failover(fault: str, options: str, role: str) -> str:
    """Measures the time from the end of a host's processes until its replicas begin elsewhere."""
    lab = Lab("join", role, options=options)
    lab.deploy_shop()
    time.sleep(SETTLING_SECONDS)
    exclusive, ordinary = (probe.name for probe in live() if probe.host == lab.remote.name)
    began = time.time()
    {"kill": lab.remote.machine.kill_all, "power": lab.remote.off}[fault]()

    def wait_for_start(name: str) -> float:
        starts = wait(lambda: [e for e in events("begin") if e.name == name and e.time > began], f"the start of {name}")
        return starts[0].time - began

    return f"ordinary {wait_for_start(ordinary):.2f} s, exclusive {wait_for_start(exclusive):.2f} s"


def measure_idle_traffic(options: str, round_trip_ms: int, has_apps: bool) -> str:
    """Measures what a follower sends and receives."""
    lab = Lab("join", "follower", options=options)
    if has_apps:
        lab.deploy_shop()
    lab.wire.set_link(Link(round_trip_ms=round_trip_ms))
    time.sleep(SETTLING_SECONDS)
    before = lab.wire.count_bytes()
    time.sleep(IDLE_SECONDS)
    rate = (lab.wire.count_bytes() - before) / IDLE_SECONDS
    return f"{rate:.0f} B/s, or {rate * MONTH_SECONDS / 1e9:.1f} GB a month"


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["kill" | "power" as fault, options, role]:
            print(measure_failover(fault, OPTIONS[options], role))
        case ["idle", options, round_trip, load]:
            print(measure_idle_traffic(OPTIONS[options], int(round_trip), load == "apps"))
        case _:
            sys.exit(__doc__)
