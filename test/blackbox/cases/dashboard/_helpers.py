"""Nodes and a browser for the cases of the dashboard. Some cases about logs use the nodes too."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time

from harness import PATIENCE

D, C = os.environ["SUPERVISORD"], os.environ["SUPERVISORCTL"]
d = tempfile.mkdtemp(prefix="case-")
procs = []


def node(name, port, programs, section=""):
    f = f"{d}/{name}"
    os.makedirs(f, exist_ok=True)
    open(f + "/s.conf", "w").write(
        f"[unix_http_server]\nfile={f}/sock\n[inet_http_server]\nport=127.0.0.1:{port}\n[supervisord]\nlogfile={f}/log\npidfile={f}/pid\nchildlogdir={f}\nidentifier={name}\n"
        f"[rpcinterface:supervisor]\nsupervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface\n[supervisorctl]\nserverurl=unix://{f}/sock\n{section}{programs}".replace(
            "@", f
        )
    )
    procs.append(subprocess.Popen([D, "-n", "-c", f + "/s.conf"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))


def ctl(name, *words):
    return subprocess.run([C, "-c", f"{d}/{name}/s.conf", *words], capture_output=True, text=True).stdout


def clean_up():
    for p in reversed(procs):
        p.terminate()
    for p in procs:
        try:
            p.wait(20)
        except subprocess.TimeoutExpired:
            p.kill()
    shutil.rmtree(d, ignore_errors=True)


def skip(reason):
    clean_up()
    print(reason)
    sys.exit(77)


def untried(reason):
    clean_up()
    print("the case could not be tried: " + reason)
    sys.exit(os.EX_TEMPFAIL)


def end(ok, text):
    clean_up()
    print(("right: " if ok else "wrong: ") + text)
    sys.exit(not ok)


def until(f, seconds=PATIENCE):
    stop = time.time() + seconds
    while not (v := f()) and time.time() < stop:
        time.sleep(0.2)
    return v


def cluster(port, programs, more=""):
    """Start the nodes n1 to n3 on the three ports after port, and wait for the cluster."""
    section = (
        "[rpcinterface:supvisors]\nsynchro_options=LIST\nsupvisors_list="
        + ",".join(f"<n{i}>127.0.0.1:{port + i}" for i in (1, 2, 3))
        + "\n"
        + more
    )
    for i in (1, 2, 3):
        node(f"n{i}", port + i, programs, section)
    if not until(lambda: "OPERATION" in ctl("n1", "sstate")):
        untried("the cluster is not complete")


class Page:  # Chromium, told by a pipe what to do
    def __init__(self, url):
        exe = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)
        if not exe:
            skip("needs Chromium: sudo apt-get install chromium")
        (r, self.out), (self.inp, w) = os.pipe(), os.pipe()
        r, w = (os.dup(x) for x in (r, w))
        self.n, self.rest, self.session = 0, b"", None

        def pipes():
            a, b = os.dup(r), os.dup(w)
            os.dup2(a, 3)
            os.dup2(b, 4)

        procs.append(
            subprocess.Popen(
                [
                    exe,
                    "--headless=new",
                    "--no-sandbox",
                    "--disable-gpu",
                    "--window-size=1400,900",
                    f"--user-data-dir={d}/browser",
                    "--remote-debugging-pipe",
                    "about:blank",
                ],
                preexec_fn=pipes,
                close_fds=False,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
        )
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        self.go(url)

    def call(self, method, **params):
        self.n += 1
        os.write(
            self.out,
            json.dumps(
                {
                    "id": self.n,
                    "method": method,
                    "params": params,
                    **({"sessionId": self.session} if self.session else {}),
                }
            ).encode()
            + b"\0",
        )
        while True:
            while b"\0" not in self.rest:
                self.rest += os.read(self.inp, 1 << 16)
            m, self.rest = self.rest.split(b"\0", 1)
            m = json.loads(m)
            if m.get("id") == self.n:
                return m.get("result", {})

    def go(self, url):
        self.call("Page.navigate", url=url)

    def js(self, code):
        return (
            self.call("Runtime.evaluate", expression=code, awaitPromise=True, returnByValue=True)
            .get("result", {})
            .get("value")
        )
