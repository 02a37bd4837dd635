"""Measures what a visitor notices of a deploy."""

import http.client
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field

from projects import Site

PAUSE_SECONDS = 0.1
DELAY_SECONDS = 1  # A request that takes longer counts as delayed.


@dataclass
class Visits:
    durations: list[float] = field(default_factory=list)
    lost: int = 0

    def __str__(self) -> str:
        delayed = sum(duration > DELAY_SECONDS for duration in self.durations)
        longest = max(self.durations)
        return f"{len(self.durations)} requests, {self.lost} lost, {delayed} delayed, the longest {longest:.1f} s"


def is_served(site: Site) -> bool:
    try:
        with closing(http.client.HTTPConnection("127.0.0.1", site.node.http_port, timeout=120)) as connection:
            connection.request("GET", "/", headers={"Host": site.domain})
            response = connection.getresponse()
            response.read()
    except (OSError, http.client.HTTPException):
        return False
    return response.status < 500


@contextmanager
def visiting(site: Site) -> Iterator[Visits]:
    """Requests the front page again and again, one request at a time."""
    visits, is_over = Visits(), threading.Event()

    def visit() -> None:
        while not is_over.wait(PAUSE_SECONDS):
            began = time.monotonic()
            visits.lost += not is_served(site)
            visits.durations.append(time.monotonic() - began)

    thread = threading.Thread(target=visit)
    thread.start()
    try:
        yield visits
    finally:
        is_over.set()
        thread.join()
