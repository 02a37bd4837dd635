"""Visitors, who ask the ingress of each host for the shop all the time, and these invariants:

routed     No visitor gets the ingress's own 404. The apps never respond with that status.
serving    At rest, every host serves the version in use, and its health address says so.
health     During a fault, a host serves a site, or its health address returns 503. At least one host serves.
"""

import contextlib
import http.client
import threading
import time
from collections import Counter
from typing import NamedTuple

from versions import SHOP_DOMAIN
from violation import Violation

from hosts import Host
from network import inside
from waiting import SLOW

HEALTH_PATH = "/.well-known/supvisors/up"


class Response(NamedTuple):
    status: int  # 0 if there was no response
    body: str


def request(host: Host, domain: str, path: str = "/", method: str = "GET") -> Response:
    """Sends a request to the ingress of a host, over its loopback interface, which no cut affects."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", timeout=5 * SLOW)) as connection:
        try:
            with inside(host.machine.space):
                connection.connect()
            connection.request(method, path, headers={"Host": domain})
            response = connection.getresponse()
            return Response(response.status, response.read().decode().strip())
        except (OSError, http.client.HTTPException) as error:
            return Response(0, str(error))


class Visitors:
    """One visitor for each host. They stay until the game ends."""

    def __init__(self, hosts: list[Host]) -> None:
        self.newcomers: set[Host] = set()  # These hosts have lost their state, and may not know the domain yet.
        self.awake = threading.Event()  # While this is cleared, the shop has no visitors.
        self.awake.set()
        self._statuses: list[int] = []
        self._unrouted: list[str] = []
        for host in hosts:
            threading.Thread(target=self._visit, args=[host], daemon=True).start()

    def _visit(self, host: Host) -> None:
        while self.awake.wait():
            is_newcomer = host in self.newcomers
            response = request(host, SHOP_DOMAIN)
            self._statuses.append(response.status)
            if response.status == 404 and not is_newcomer:
                self._unrouted.append(host.name)
            time.sleep(0.5)

    def check_routed(self) -> None:
        if self._unrouted:
            raise Violation(f"routed: visitors got 404 from {dict(Counter(self._unrouted))}")

    def count(self, status: int) -> int:
        """Returns how many visits have got a status so far."""
        return self._statuses.count(status)

    def summary(self) -> str:
        return f"{self.count(200)} of {len(self._statuses)} visits were served"


def check_serving(hosts: list[Host], domain: str, code: str) -> None:
    for host in hosts:
        page, health = request(host, domain), request(host, domain, HEALTH_PATH)
        if page != (200, code) or health.status != 200:
            raise Violation(f"serving: {host} responds to {domain} with {page}, and its health is {health.status}")


def check_health(hosts: list[Host], domain: str) -> None:
    """Checks what a load balancer relies on, while the site runs on some host."""
    balanced = [host for host in hosts if request(host, domain, HEALTH_PATH).status == 200]
    if not balanced:
        raise Violation(f"health: a load balancer has no host left for {domain}")
    for host in balanced:
        page = request(host, domain)
        if page.status != 200:
            raise Violation(f"health: {host} says that it is up, and responds to {domain} with {page}")
