#!/usr/bin/env python3
"""Measures the latency of a serving replica, at rest and while the prepare command of a deploy keeps all cores busy.

    SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl test/bench/bench_build.py

Each request needs 10 ms of CPU, and the build runs two busy loops for each core. It needs root and iproute2.
"""

import os
import statistics
import tempfile
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bench_deploy import Cluster, isolate, wait_until

SECONDS = 8
APP_FILE = """[app:shop]
user=nobody
soak=0
prepare=sh build.sh
[program:web]
command=/usr/bin/python3 web.py
max_per_node=1
ready_check=tcp://127.0.0.1:8000
"""
SERVER = """import time, wsgiref.simple_server
def app(environ, start_response):
    end = time.process_time() + 0.01
    while time.process_time() < end:
        pass
    start_response("200 OK", [])
    return [b"ok"]
wsgiref.simple_server.make_server("", 8000, app).serve_forever()
"""


def measure(title: str, url: str) -> None:
    times = []
    end = time.monotonic() + SECONDS
    while (began := time.monotonic()) < end:
        with urllib.request.urlopen(url) as response:
            response.read()
        times.append(1000 * (time.monotonic() - began))
    print(f"{title}: p50 {statistics.median(times):.1f} ms, p95 {statistics.quantiles(times, n=20)[-1]:.1f} ms")


def main() -> None:
    isolate()
    with tempfile.TemporaryDirectory(prefix="build-") as name, ThreadPoolExecutor() as pool:
        root = Path(name)
        root.chmod(0o755)
        app = root / "app"
        app.mkdir()
        for file, text in ("supvisors.conf", APP_FILE), ("web.py", SERVER), ("build.sh", "true"):
            (app / file).write_text(text)
        cluster = Cluster(root, 1)
        (node,) = cluster.nodes
        cluster.deploy(app)
        url = f"http://{node.address}:8000/"
        measure("at rest", url)
        loop = f"timeout {SECONDS + 2} sh -c 'while :; do :; done' &\n"
        (app / "build.sh").write_text(loop * 2 * len(os.sched_getaffinity(0)) + "touch building; wait\n")
        deploy = pool.submit(cluster.deploy, app)
        wait_until("the build runs", lambda: any(node.folder.rglob("building")))
        measure("during the build", url)
        deploy.result()
        cluster.close()


if __name__ == "__main__":
    main()
