#!/usr/bin/env python3
"""Measures what the deploy of a real-sized app to three secured nodes costs, as ratios to rsync --copy-dest.

    SUPERVISORD=bin/supvisors SUPERVISORCTL=bin/supervisorctl test/bench/bench_deploy.py [--files 3000 30000] [--git]

It deploys a generated tree that resembles node_modules, and then changes one line for each further version. It counts CPU
time, bytes and memory, so a busy machine hardly matters. rsync and git copy to one host through a pipe, without
encryption, and their figures are multiplied by the number of nodes. rsync keeps as many versions as the nodes do.

It needs root, iproute2 and rsync. Everything runs in namespaces that end with the script. The files go to $TMPDIR.
"""

import argparse
import json
import os
import random
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from machine import enter_namespaces

NODES = 3
MB = 1e6
APP_FILE = "[app:shop]\nuser=nobody\nsoak=0\n[program:web]\ncommand=sleep 100000\nreplicas=3\nstartsecs=0\n"
CPU, UPLOAD, WIRE, PEAK, DISK = "CPU s, all hosts", "MB from the client", "MB on all links", "peak MB", "MB on a node"

Figures = dict[str, float]


def run(*command: object, input: str | None = None) -> str:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=1800, input=input)
    if done.returncode:
        sys.exit(f"{' '.join(done.args)} ends with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def extract(pattern: str, text: str) -> str:
    """Returns the first group of a pattern that the text must contain."""
    match = re.search(pattern, text)
    if not match:
        sys.exit(f"{pattern} is missing in:\n{text}")
    return match[1]


def timed(*command: object) -> tuple[str, float]:
    """Returns the output of a command, and the CPU time that it and its children took."""
    before = os.times()
    output = run(*command)
    after = os.times()
    return output, after.children_user + after.children_system - before.children_user - before.children_system


def wait_until(description: str, condition: Callable[[], object], seconds: float = 180) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting until {description}")
        time.sleep(0.3)


def isolate() -> None:
    """Starts this script again in its own namespaces, as the router between the hosts."""
    enter_namespaces("SUPERVISORD", "SUPERVISORCTL")
    for name in [name for name in os.environ if name.lower().endswith("_proxy") or name == "SUPVISORS_LOGIN"]:
        del os.environ[name]
    Path("/run/hosts").write_text("127.0.0.1 localhost\n" + "".join(f"10.77.{n}.2 n{n}\n" for n in range(101)))
    run("mount", "--bind", "/run/hosts", "/etc/hosts")
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


class Host:
    """A network namespace that is routed through this script's own, with private /srv and /var folders."""

    daemon: subprocess.Popen[bytes]  # The method start sets it.

    def __init__(self, root: Path, number: int):
        self.name, self.address, self.folder = f"n{number}", f"10.77.{number}.2", root / f"n{number}"
        self.config = self.folder / "supervisord.conf"
        for name in "srv", "lib", "log":
            (self.folder / name).mkdir(parents=True)
        self.config.write_text(
            f"[supervisord]\npidfile={self.folder}/pid\nlogfile={self.folder}/log/daemon.log\n"
            f"childlogdir={self.folder}/log\n[unix_http_server]\nfile={self.folder}/sock\n"
            f"[supervisorctl]\nserverurl=unix://{self.folder}/sock\n"
        )
        name, router = self.name, f"10.77.{number}.1"
        outside = f"netns add {name}\nlink add {name} up type veth peer eth0 netns {name}\n"
        run("ip", "-batch", "-", input=f"{outside}address add {router}/24 dev {name}\n")
        inside = f"link set lo up\nlink set eth0 up\naddress add {self.address}/24 dev eth0\n"
        run("ip", "-n", name, "-batch", "-", input=f"{inside}route add default via {router}\n")
        mounts = 'mount -B "$0/srv" /srv; mount -B "$0/lib" /var/lib; mount -B "$0/log" /var/log; exec "$@"'
        script = f"hostname {name}; {mounts}"
        self.enter = ["ip", "netns", "exec", name, "unshare", "--uts", "sh", "-ec", script, str(self.folder)]

    def enrol(self, *words: str) -> None:
        run(*self.enter, os.environ["SUPERVISORD"], *words, "-c", self.config, "--yes")

    def start(self) -> None:
        self.daemon = subprocess.Popen([*self.enter, os.environ["SUPERVISORD"], "-n", "-s", "-c", self.config])

    def ctl(self, *words: str) -> str:
        command = [os.environ["SUPERVISORCTL"], "-c", str(self.config), *words]
        return subprocess.run(command, capture_output=True, text=True, timeout=300).stdout

    def sent(self) -> int:
        return int(extract(rf"\b{self.name}: *(\d+)", Path("/proc/net/dev").read_text()))

    def cpu(self) -> float:
        """Returns the CPU time of the daemon and of the children that it has reaped."""
        fields = Path(f"/proc/{self.daemon.pid}/stat").read_text().rpartition(")")[2].split()
        return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")

    def memory(self, field: str) -> int:
        return 1024 * int(extract(rf"{field}:\s*(\d+)", Path(f"/proc/{self.daemon.pid}/status").read_text()))


class Cluster:
    """Nodes that were set up by cluster init and join, and a client that has logged in."""

    def __init__(self, root: Path, size: int):
        self.laptop, *self.nodes = self.hosts = [Host(root, number) for number in range(size + 1)]
        first = self.nodes[0]
        first.enrol("cluster", "init")
        first.start()
        wait_until("the first node runs", lambda: " RUNNING " in first.ctl("instance_status"))
        token = extract(r"(svj_\S+)", first.ctl("join-token", "--uses", str(size)))
        for node in self.nodes[1:]:
            node.enrol("join", token)
            node.start()
        wait_until("the cluster is complete", self.is_complete, 300)
        login = extract(r"(svc_\S+)", first.ctl("token", "create", "bench", "--role", "admin", "--login"))
        self.client = ["ip", "netns", "exec", "n0", "env", f"SUPVISORS_LOGIN={login}", os.environ["SUPERVISORCTL"]]

    def is_complete(self) -> bool:
        first = self.nodes[0]
        return first.ctl("instance_status").count(" RUNNING ") == len(self.nodes) and "OPERATION" in first.ctl("sstate")

    def cpu_at_rest(self) -> float:
        """Returns the nodes' CPU time once it has stopped growing: they remove old versions after a deploy."""
        previous = -1.0
        for _ in range(120):
            total = sum(node.cpu() for node in self.nodes)
            if total - previous < 0.035:
                break
            previous = total
            time.sleep(1)
        return total

    def deploy(self, app: Path) -> Figures:
        cpu, before = sum(node.cpu() for node in self.nodes), [host.sent() for host in self.hosts]
        _, client_cpu = timed(*self.client, "deploy", app)
        sent = [(host.sent() - old) / MB for host, old in zip(self.hosts, before, strict=True)]
        return {
            CPU: client_cpu + self.cpu_at_rest() - cpu,
            UPLOAD: sent[0],
            WIRE: sum(sent),
            PEAK: max(node.memory("VmHWM") for node in self.nodes) / MB,
        }

    def close(self) -> None:
        for node in self.nodes:
            node.daemon.terminate()
        for node in self.nodes:
            node.daemon.wait(120)
        for host in self.hosts:
            run("ip", "-batch", "-", input=f"link delete {host.name}\nnetns delete {host.name}\n")


def generate(app: Path, files: int) -> None:
    """Writes files of about 6.7 kB on average, most of them small, which compress about as JavaScript does."""
    chance = random.Random(1)
    words = ["".join(chance.choices("etaoinshrdlucmfp", k=chance.randint(2, 9))) for _ in range(4000)]
    for number in range(files):
        if number % 32 == 0:
            names = chance.sample(words, 60)
            lines = ["  const {} = {}.{}({}, {});\n".format(*chance.choices(names, k=5)) for _ in range(900)]
        path = app / f"node_modules/package{number // 32}/lib/part{number // 8 % 4}/file{number}.js"
        path.parent.mkdir(parents=True, exist_ok=True)
        size = min(chance.lognormvariate(7.55, 1.6), 2e6)
        path.write_text(f"// {number}\n" + "".join(chance.choices(lines, k=round(size / 43))))


def disk_usage(folder: Path, *flags: str) -> float:
    return int(run("du", "-s", "-B1", *flags, folder).split()[0]) / MB


def copy_with_rsync(app: Path, target: Path, version: int, kept: int) -> Figures:
    target.mkdir(exist_ok=True)
    flags = ["-az", "--no-whole-file", "--stats", "--no-human-readable"]
    if version > 1:
        flags.append(f"--copy-dest=../{version - 1}")
    # With a remote shell, rsync works as it does over a network. This one drops the host's name.
    output, cpu = timed("rsync", *flags, "-e", """sh -c 'exec "$@"'""", f"{app}/", f"host:{target}/{version}")
    cpu += timed("rm", "-rf", target / str(version - kept))[1]
    sent, received = (int(extract(rf"Total bytes {way}: (\d+)", output)) / MB for way in ("sent", "received"))
    return {CPU: NODES * cpu, UPLOAD: NODES * sent, WIRE: NODES * (sent + received)}


def copy_with_git(app: Path, root: Path, version: int) -> Figures:
    """Pushes to a work tree that is updated in place. The commit is not counted."""
    git = ["git", f"--git-dir={root}/local.git", f"--work-tree={app}", "-c", "gc.auto=0"]
    if version == 1:
        run(*git, "init", "-b", "main")
        run("git", "init", "-b", "main", root / "git")
        run("git", "-C", root / "git", "config", "receive.denyCurrentBranch", "updateInstead")
    run(*git, "add", "--all", "--force")
    run(*git, "-c", "user.name=bench", "-c", "user.email=bench@localhost", "commit", "-qm", version)
    _, cpu = timed(*git, "push", f"--receive-pack=tee {root}/pushed | git receive-pack", root / "git", "main")
    sent = (root / "pushed").stat().st_size / MB
    return {CPU: NODES * cpu, UPLOAD: NODES * sent, WIRE: NODES * sent}


def measure(root: Path, versions: int, with_git: bool) -> dict[str, Figures]:
    """Returns the rows of the table for the tree root/app, each with a figure for each tool."""
    app = root / "app"
    (app / "supvisors.conf").write_text(APP_FILE)
    cluster = Cluster(root, NODES)
    node = cluster.nodes[-1].folder
    rounds: dict[str, list[Figures]] = {"deploy": [], "rsync": [], **({"git": []} if with_git else {})}
    for version in range(1, versions + 1):
        with open(app / "server.js", "a") as file:
            file.write(f"console.log({version});\n")
        rounds["deploy"].append(cluster.deploy(app))
        current = Path(run("find", node, "-maxdepth", 6, "-type", "l", "-name", "current", "-print", "-quit").strip())
        if (current / "server.js").read_text() != (app / "server.js").read_text():
            sys.exit(f"version {version} has not arrived")
        kept = len(list(current.parent.glob("releases/[0-9]*")))
        rounds["rsync"].append(copy_with_rsync(app, root / "rsync", version, kept))
        if with_git:
            rounds["git"].append(copy_with_git(app, root, version))
    cluster.close()

    rows = {}
    for title, part in ("first deploy", slice(1)), ("one line changed", slice(1, None)):
        for name in CPU, UPLOAD, WIRE:
            rows[f"{title}: {name}"] = {
                tool: statistics.median(figures[name] for figures in results[part]) for tool, results in rounds.items()
            }
    rows[f"{versions} versions: {DISK}"] = {
        tool: disk_usage(node if tool == "deploy" else root / tool) for tool in rounds
    }
    rows[f"RSS of a daemon: {PEAK}"] = {"deploy": rounds["deploy"][-1][PEAK]}
    return rows


def print_table(title: str, rows: dict[str, Figures]) -> None:
    tools = list(next(iter(rows.values())))
    print(f"\n{title:40}", *(f"{tool:>10}" for tool in tools), " deploy/rsync")
    for name, row in rows.items():
        ratio = f"{row['deploy'] / row['rsync']:13.1f}" if row.get("rsync") else ""
        print(f"{name:40}", *(f"{value:10.3f}" for value in row.values()), ratio, flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=int, nargs="+", default=[3000], help="sizes of the app (default: 3000)")
    parser.add_argument("--tree", type=Path, help="deploy a copy of this folder instead of generated files")
    parser.add_argument("--versions", type=int, default=10, help="number of deploys, at least 2 (default: 10)")
    parser.add_argument("--git", action="store_true", help="also measure git push")
    parser.add_argument("--json", type=Path, help="save the figures in this file")
    arguments = parser.parse_args()
    if arguments.versions < 2:
        parser.error("--versions must be at least 2")
    if os.getuid() or not shutil.which("rsync") or not shutil.which("ip"):
        parser.error("it needs root, iproute2 and rsync")
    isolate()
    tables = {}
    for files in [0] if arguments.tree else arguments.files:
        with tempfile.TemporaryDirectory(prefix="deploy-") as name:
            root = Path(name)
            root.chmod(0o755)
            if arguments.tree:
                run("cp", "-a", f"{arguments.tree}/.", root / "app")
            else:
                generate(root / "app", files)
            count = sum(len(names) for _, _, names in os.walk(root / "app"))
            title = f"{count} files, {disk_usage(root / 'app', '--apparent-size'):.0f} MB"
            tables[title] = measure(root, arguments.versions, arguments.git)
            print_table(title, tables[title])
    if arguments.json:
        arguments.json.write_text(json.dumps(tables, indent=1))


if __name__ == "__main__":
    main()
