"""A sticky app, its customers, and this invariant:

    rows       At rest, the app runs once, and has every row that it has acknowledged, exactly once.

The app exists only if the binaries under test have sticky apps, so that earlier releases can play too.
"""

import itertools
import threading
import time
from collections import Counter

from versions import LEDGER_DOMAIN, ledger_version
from violation import Violation
from visitors import check_serving, request

from hosts import Host
from probes import live, runs


def has_sticky_apps(host: Host) -> bool:
    return host.ctl("data", quiet=True).status == 0


class Ledger:
    """The deployed app. Its customers write rows through every host until the game ends."""

    def __init__(self, hosts: list[Host]) -> None:
        self.hosts = hosts
        self.acknowledged: list[str] = []
        hosts[0].must(ledger_version("v0"))
        for host in hosts:
            threading.Thread(target=self._write_rows, args=[host], daemon=True).start()

    def _write_rows(self, host: Host) -> None:
        for number in itertools.count():
            key = f"{host}-{number}"
            if request(host, LEDGER_DOMAIN, f"/{key}", "POST").status == 200:
                self.acknowledged.append(key)
            time.sleep(0.5)

    def evacuate(self, host: Host) -> None:
        """Moves the data away from a host, as an operator does before giving that host up."""
        if any(probe.host == host.name for probe in live("till")):
            target = next(other for other in self.hosts if other is not host)
            target.must(f"data move ledger {target}")

    def check_rows(self) -> None:
        tills = live("till")
        if not tills or not runs("till", 1):
            raise Violation("rows: the ledger does not run exactly once")
        check_serving(self.hosts, LEDGER_DOMAIN, tills[0].code)
        acknowledged = set(self.acknowledged)
        response = request(self.hosts[0], LEDGER_DOMAIN, "/rows")
        if response.status != 200 or not acknowledged:
            raise Violation(f"rows: the ledger has acknowledged {len(acknowledged)} rows, and lists {response}")
        rows = Counter(response.body.split())
        if lost := sorted(acknowledged - set(rows)):
            raise Violation(f"rows: {len(lost)} acknowledged rows are lost, such as {lost[:5]}")
        if repeated := [key for key, count in rows.items() if count > 1]:
            raise Violation(f"rows: these requests were delivered twice: {repeated[:5]}")
