#!/usr/bin/env python3
# The daemon runs under a service manager with a watchdog (here this script takes its place, with 6 s). It is reloaded
# four times, 2 s apart. It should send WATCHDOG=1 in time: systemd kills it with all programs otherwise.
# Source: sd_watchdog_enabled(3)
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time

LIMIT, COMMAND = 6, "reload"
d = tempfile.mkdtemp()
open(d + "/s.conf", "w").write(
    f"[unix_http_server]\nfile={d}/s.sock\n[supervisord]\nlogfile={d}/d.log\npidfile={d}/d.pid\nchildlogdir={d}\n"
    f"[supervisorctl]\nserverurl=unix://{d}/s.sock\n[program:web]\ncommand=sleep 1000\nstartsecs=0\n"
)
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(d + "/notify")
s.settimeout(30)
told = []  # the times of READY=1 at the start, then of each WATCHDOG=1


def follow():
    while True:
        try:
            text = s.recv(9999).decode().split("\n")
        except OSError:
            return
        if "WATCHDOG=1" in text or "READY=1" in text and not told:
            told.append(time.monotonic())


threading.Thread(target=follow, daemon=True).start()
daemon = subprocess.Popen(
    [os.environ["SUPERVISORD"], "-n", "-s", "-c", d + "/s.conf"],
    stdout=subprocess.DEVNULL,
    stderr=subprocess.DEVNULL,
    env={**os.environ, "NOTIFY_SOCKET": d + "/notify", "WATCHDOG_USEC": str(LIMIT * 1000000)},
)
try:
    end = time.monotonic() + 15
    while len(told) < 2 and time.monotonic() < end:
        time.sleep(0.02)
    for _ in range(4):
        subprocess.run([os.environ["SUPERVISORCTL"], "-c", d + "/s.conf", COMMAND], capture_output=True)
        time.sleep(2)
    time.sleep(1)
    told.append(time.monotonic())
finally:
    daemon.terminate()
    try:
        daemon.wait(10)
    except subprocess.TimeoutExpired:
        daemon.kill()
    shutil.rmtree(d, ignore_errors=True)
gap = max(b - a for a, b in zip(told, told[1:]))
good = len(told) > 3 and gap < LIMIT
print(
    f"{'right' if good else 'wrong'}: the longest time without WATCHDOG=1 was {gap:.1f} s, and the limit is {LIMIT} s"
)
sys.exit(not good)
