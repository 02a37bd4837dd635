"""Sets the wall clock of one daemon.

Linux has a single wall clock for all namespaces, and a static binary loads no library that could fake it. But Go's
time.Now adds a constant to the kernel's seconds, so this module changes that constant in the running daemon. As when
NTP steps a clock, the monotonic clock is not affected. The daemon's children keep the right time.
"""

import email.utils
import http.client
import re
import signal
import socket
import time
from pathlib import Path

from hosts import Host, wait

# These are the seconds from 1885, where Go's wall clock begins, to 1970.
EPOCH = 2_682_288_000
# On amd64, time.Now and its inlined copies load the constant, add it, and shift the sum by 33 bits.
ADDITION = re.compile(
    rb"[\xb8-\xbf](%s)[\x48-\x4d][\x01\x8d].{1,16}?\xc1.\x21" % re.escape(EPOCH.to_bytes(4, "little")), re.DOTALL
)


def _find_constants(host: Host) -> list[int]:
    """Returns the addresses of the constant in the daemon's code."""
    process = Path("/proc", str(host.daemon.pid))
    code = next(line.split() for line in (process / "maps").read_text().splitlines() if " r-xp " in line)
    start, end = (int(address, 16) for address in code[0].split("-"))
    with open(process / "exe", "rb") as binary:
        binary.seek(int(code[2], 16))
        return [start + found.start(1) for found in ADDITION.finditer(binary.read(end - start))]


def _read_clock(host: Host) -> float:
    """Returns the daemon's time, from the Date header of a response."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(f"{host.disk}.run/supervisor.sock")
        connection.sendall(b"HEAD / HTTP/1.0\r\n\r\n")
        response = http.client.HTTPResponse(connection)
        response.begin()
        return email.utils.parsedate_to_datetime(str(response.headers["Date"])).timestamp()


def can_set_clock(host: Host) -> bool:
    return bool(_find_constants(host))


def set_clock(host: Host, seconds_ahead: int) -> None:
    """Makes the daemon's clock differ from the true time, until the next call or the daemon's next start."""
    addresses = _find_constants(host)
    host.daemon.send_signal(signal.SIGSTOP)
    try:
        with open(f"/proc/{host.daemon.pid}/mem", "r+b", buffering=0) as memory:
            for address in addresses:
                memory.seek(address)
                memory.write((EPOCH + seconds_ahead).to_bytes(4, "little"))
    finally:
        host.daemon.send_signal(signal.SIGCONT)
    wait(lambda: abs(_read_clock(host) - time.time() - seconds_ahead) < 3, f"the new time on {host}")
