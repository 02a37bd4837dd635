#!/usr/bin/env python3
"""Measures what the deploy of a tiny app to three secured nodes costs, first alone and then beside other apps.

    SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl test/bench/bench_apps.py [--apps 100]

Each figure is the sum over the daemons, and the median of three deploys. It includes the cost at rest in that time.

It needs root and iproute2. Everything runs in namespaces that end with the script. The files go to $TMPDIR.
"""

import argparse
import os
import shutil
import signal
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from bench_deploy import Figures, extract, isolate
from bench_nodes import APP_FILE, CPU, SETTLE_SECONDS, TRAFFIC, Bench, stop, totals

NODES = 3
ROUNDS = 3
DEPLOYS_AT_ONCE = 4
TIMEOUT_SECONDS = 600
WRITTEN = "kB written"
ROWS = (TRAFFIC, WRITTEN, CPU)


def read_counters(bench: Bench) -> Figures:
    written = sum(int(extract(r"\nwrite_bytes: (\d+)", node.proc("io"))) for node in bench.nodes)
    return {WRITTEN: written / 1e3, **totals(bench.nodes)}


def measure_deploys(bench: Bench) -> Figures:
    time.sleep(SETTLE_SECONDS)
    rounds = []
    for _ in range(ROUNDS):
        before = read_counters(bench)
        bench.deploy()
        time.sleep(SETTLE_SECONDS)
        rounds.append({name: value - before[name] for name, value in read_counters(bench).items()})
    return {name: statistics.median(figures[name] for figures in rounds) for name in ROWS}


def deploy_other_app(bench: Bench, number: int) -> None:
    folder = bench.root / f"other{number}"
    folder.mkdir()
    (folder / "supvisors.conf").write_text(APP_FILE.format(1).replace("shop", folder.name))
    bench.nodes[0].must_ctl("deploy", folder)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--apps", type=int, default=100, help="number of other apps (default: 100)")
    arguments = parser.parse_args()
    if os.getuid() or not shutil.which("ip"):
        parser.error("it needs root and iproute2")
    isolate()
    for number in signal.SIGALRM, signal.SIGINT, signal.SIGTERM:
        signal.signal(number, stop)
    signal.alarm(TIMEOUT_SECONDS)
    with tempfile.TemporaryDirectory(prefix="apps-") as root:
        Path(root).chmod(0o755)
        bench = Bench(Path(root), replicas=NODES, profiles=None)
        try:
            bench.grow(NODES)
            bench.deploy()
            alone = measure_deploys(bench)
            with ThreadPoolExecutor(DEPLOYS_AT_ONCE) as pool:
                list(pool.map(partial(deploy_other_app, bench), range(arguments.apps)))
            beside = measure_deploys(bench)
        finally:
            bench.close()
    print(f"{'':12} {'alone':>10} {'beside':>10} {'ratio':>6}")
    for name in ROWS:
        if alone[name]:  # The kernel counts no writes to a file system in memory.
            print(f"{name:12} {alone[name]:10.3f} {beside[name]:10.3f} {beside[name] / alone[name]:6.2f}")


if __name__ == "__main__":
    main()
