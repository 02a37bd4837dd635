"""Sends the same visitors through the ingress and through nginx, and prints a table of the requests that each loses.

The arguments are the certificate, the HTTPS ports of the ingress and of nginx, and a host name for each server.
"""

import http.client
import socket
import ssl
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

CERTIFICATE, INGRESS, NGINX, *HOSTS = sys.argv[1:]
CONTEXT = ssl.create_default_context(cafile=CERTIFICATE)
PATIENCE = 60
PHOTO_SIZE = 8_000_000


class Visitor(http.client.HTTPConnection):
    """Keeps an HTTP/1.1 connection to a proxy, and never repeats a request."""

    def connect(self) -> None:
        plain = socket.create_connection(("127.0.0.1", self.port), PATIENCE)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.sock = CONTEXT.wrap_socket(plain, server_hostname=self.host)

    def gets(self, want: bytes, path: str, body: Iterable[bytes] | None, size: int | None, pause: float = 0) -> bool:
        """Sends a request with the declared size, if any, and pauses after each megabyte of the response."""
        headers = {} if size is None else {"Content-Length": str(size)}
        try:
            self.request("GET" if body is None else "POST", path, body, headers)
            response = self.getresponse()
            page = b""
            while part := response.read(1_000_000):
                page += part
                time.sleep(pause)
        except (OSError, http.client.HTTPException):
            self.close()
            return False
        return response.status == 200 and page == want


def at_once(tasks: list[Callable[[], list[bool]]]) -> list[bool]:
    with ThreadPoolExecutor(len(tasks)) as pool:
        return [result for results in pool.map(lambda task: task(), tasks) for result in results]


def over_http2(host: str, port: int, count: int, size: int, *flags: str) -> list[bool]:
    """Posts the same file several times on one connection."""
    file = Path(f"{host}-{port}-{size}")
    file.write_bytes(bytes(size))
    command = ["curl", "-s", "--http2", "--parallel", "-m", str(PATIENCE), "--cacert", CERTIFICATE, *flags]
    command += ["-H", "Expect:", "-H", "Content-Type: image/jpeg", "--data-binary", f"@{file}", "-o", f"{file}.#1"]
    command += ["--connect-to", f"::127.0.0.1:{port}", f"https://{host}/[1-{count}]"]
    subprocess.run(command, capture_output=True, check=False)
    answers = [Path(f"{file}.{i + 1}") for i in range(count)]
    return [answer.exists() and answer.read_text() == str(size) for answer in answers]


def parallel_uploads(host: str, port: int) -> list[bool]:
    return over_http2(host, port, 8, PHOTO_SIZE)


def bodies_without_length(host: str, port: int) -> list[bool]:
    chunked = Visitor(host, port).gets(b"5", "/", iter([b"order"]), None)
    return [chunked, *over_http2(host, port, 2, 5000, "-H", "Content-Length:")]


def slow_clients(host: str, port: int) -> list[bool]:
    def trickle(size: int) -> Iterator[bytes]:
        for _ in range(10):
            time.sleep(0.2)
            yield bytes(size // 10)

    def send(size: int) -> list[bool]:
        return [Visitor(host, port).gets(b"%d" % size, "/", trickle(size), size)]

    def download() -> list[bool]:
        return [Visitor(host, port).gets(bytes(8_000_000), "/large", None, None, pause=0.2)]

    def browse() -> list[bool]:
        time.sleep(1)
        return [Visitor(host, port).gets(b"0", "/", None, None)]

    return at_once([*[partial(send, 1000)] * 8, partial(send, 2_500_000), download, browse])


def many_requests(host: str, port: int) -> list[bool]:
    def visit() -> list[bool]:
        visitor = Visitor(host, port)
        get, post = partial(visitor.gets, b"0", "/", None, None), partial(visitor.gets, b"5", "/", [b"order"], 5)
        return [post() if turn % 3 == 2 else get() for turn in range(250)]

    return at_once([visit] * 4)


def main() -> None:
    problems = []
    for host in HOSTS:
        for trial in (parallel_uploads, bodies_without_length, slow_clients, many_requests):
            ours, theirs = trial(host, int(INGRESS)), trial(host, int(NGINX))
            lost, lost_by_nginx = ours.count(False), theirs.count(False)
            row = f"{host}, {trial.__name__}: of {len(ours)}, the ingress loses {lost} and nginx {lost_by_nginx}"
            print(row)
            if lost > lost_by_nginx or not any(ours):
                problems.append(row)
    if problems:
        print("; ".join(problems))
        sys.exit(1)


main()
