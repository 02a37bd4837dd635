"""Nodes and requests for the cases of the agent API and the device API. They use the ports 41460-41489."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

from harness import PATIENCE

DIR = tempfile.mkdtemp(prefix="case-", dir=None)
PROCS = []


def node(name, conf):
    d = os.path.join(DIR, name)
    os.makedirs(d)
    if "[device]" not in conf:
        conf += "[device]\nlock_dir=@DIR@/locks\n"  # nothing outside of this directory
    open(d + "/supervisord.conf", "w").write(
        "[supervisord]\nlogfile=d.log\npidfile=d.pid\nchildlogdir=.\n" + conf.replace("@DIR@", d)
    )
    PROCS.append(
        subprocess.Popen(
            [os.environ["SUPERVISORD"], "-n", "-c", "supervisord.conf"],
            cwd=d,
            stdout=open(d + "/out", "w"),
            stderr=subprocess.STDOUT,
        )
    )
    return d


def call(url, method="GET", body=None, headers=None, timeout=60):
    data = None if body is None else body.encode() if isinstance(body, str) else json.dumps(body).encode()
    r = urllib.request.Request(url, data, {"Content-Type": "application/json", **(headers or {})}, method=method)
    try:
        with urllib.request.urlopen(r, timeout=timeout) as a:
            return a.status, a.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()
    except OSError as e:
        return 0, str(e)


def until(f, seconds=PATIENCE):
    end = time.time() + seconds
    while time.time() < end:
        try:
            v = f()
            if v:
                return v
        except Exception:
            pass
        time.sleep(0.1)
    return None


def environ(daemon, key):  # the variables of the child processes of a daemon that have key
    for p in os.listdir("/proc"):
        if p.isdigit():
            try:
                if open(f"/proc/{p}/stat").read().rsplit(")", 1)[1].split()[1] != str(daemon.pid):
                    continue
                e = dict(x.split("=", 1) for x in open(f"/proc/{p}/environ").read().split("\0") if "=" in x)
                if key in e:
                    return e
            except (OSError, IndexError):
                pass


def end(right, line):
    for p in PROCS:
        p.terminate()
    for p in PROCS:
        try:
            p.wait(20)
        except subprocess.TimeoutExpired:
            p.kill()
    shutil.rmtree(DIR, ignore_errors=True)
    print(("right: " if right else "WRONG: ") + line)
    sys.exit(0 if right else 1)
