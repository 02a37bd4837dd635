#!/usr/bin/env python3
# The daemon is killed (SIGKILL) and started again: each program must run once.
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time

D = os.environ["SUPERVISORD"]
d = tempfile.mkdtemp()
mark = str(86400 + os.getpid())
open(d + "/s.conf", "w").write(
    f"[supervisord]\nlogfile={d}/log\npidfile={d}/s.pid\n[program:a]\ncommand=/bin/sleep {mark}\nstartsecs=0\nstdout_logfile=NONE\nstderr_logfile=NONE\n"
)


def copies():
    n = []
    for p in os.listdir("/proc"):
        if p.isdigit():
            try:
                if open(f"/proc/{p}/cmdline").read() == f"/bin/sleep\0{mark}\0":
                    n.append(int(p))
            except OSError:
                pass
    return n


def go():
    p = subprocess.Popen([D, "-n", "-c", d + "/s.conf"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    time.sleep(4)
    return p


try:
    p = go()
    old = copies()
    p.kill()
    p.wait()
    p = go()
    n = copies()
    p.terminate()
    p.wait()
finally:
    for k in copies():
        os.kill(k, signal.SIGKILL)
    shutil.rmtree(d)
ok = len(old) == len(n) == 1
print(f"{'right' if ok else 'wrong'}: the program had the pids {old}, and has {n} after SIGKILL and a new start")
sys.exit(not ok)
