#!/usr/bin/env python3
# The daemon is killed (SIGKILL) and started again: each program must run once, or the log must tell of the copy that is
# left.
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
    told = any(
        str(o) in line for o in old for line in open(d + "/log").read().split("started with pid")[-1].splitlines()
    )
    p.terminate()
    p.wait()
finally:
    for k in copies():
        os.kill(k, signal.SIGKILL)
    shutil.rmtree(d)
ok = len(n) == 1 or told
print(
    f"{'right' if ok else 'wrong'}: {len(n)} copies run after SIGKILL and a new start, the log {'tells' if told else 'says nothing'}"
)
sys.exit(not ok)
