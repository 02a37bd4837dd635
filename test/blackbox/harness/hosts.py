"""Hosts as users have them: root daemons that form a cluster with `cluster init` and `join`.

Each host has its own network, name, /run, /dev/shm and disk. The disk holds /var/lib, /var/log and /srv.

Importing this module restarts the script in new network, mount and PID namespaces, so that nothing outlives it. It is
therefore meant for cases, not for suites. VERBOSE=1 prints every command with its output.
"""

import contextlib
import errno
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple, NoReturn, TypeVar

from network import Switch
from waiting import PATIENCE, SLOW, Timeout, back_off

T = TypeVar("T")

EXIT_SKIPPED = 77
EXIT_TIMED_OUT = 124  # This is the status of a command that exceeds its limit, as with timeout(1).

# On a busy machine, each step of a roll-out can take a good part of PATIENCE.
ROLLOUT_PATIENCE = 4 * PATIENCE

SUBNET = "10.78.0"
DAEMON, CLIENT = (
    os.path.abspath(shutil.which(os.environ[name]) or os.environ[name]) for name in ("SUPERVISORD", "SUPERVISORCTL")
)
CONTROL = bool(os.environ.get("CONTROL"))
BEGAN = time.monotonic()

CONFIG_FILE = "/var/lib/etc/supervisord.conf"
CONFIG = """[unix_http_server]
file=/run/supervisor.sock
[supervisord]
logfile=/var/log/supervisord.log
pidfile=/run/supervisord.pid
childlogdir=/var/log
fleet=true
[supervisorctl]
serverurl=unix:///run/supervisor.sock
[include]
files=conf.d/*.conf
"""


def sh(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True)


def _isolate() -> str:
    """Restarts the script in namespaces of its own. There, it returns an empty folder."""
    if folder := os.environ.pop("HOSTS_FOLDER", ""):
        sh(f"mount -n -t tmpfs -o mode=755 tmpfs {folder}; mount -n -t tmpfs tmpfs /run")
        sh(f"cp -a /etc {folder}/.etc; mount -n --bind {folder}/.etc /etc")  # Daemons create the accounts of apps.
        names = "".join(f"{SUBNET}.{number} n{number}\n" for number in range(1, 13))
        Path(folder, "names").write_text("127.0.0.1 localhost\n" + names)
        sh(f"mount -n --bind {folder}/names /etc/hosts")
        return folder

    unshare = "setpriv --pdeathsig KILL unshare --net --mount --pid --kill-child --mount-proc".split()
    if not shutil.which("setpriv") or subprocess.run([*unshare, "ip", "link"], capture_output=True).returncode:
        print("needs root, ip, setpriv and unshare")
        sys.exit(EXIT_SKIPPED)
    # $TMPDIR may be too long for the path of a socket.
    with tempfile.TemporaryDirectory(prefix="hosts-", dir="/tmp") as folder:
        init = ["sh", "-c", '"$@"; exit $?', "sh"]  # The shell stays as process 1, and reaps orphans.
        script = [sys.executable, "-Bu", *sys.orig_argv[1:]]
        sys.exit(subprocess.call([*unshare, *init, *script], env={**os.environ, "HOSTS_FOLDER": folder}))


# All hosts see this folder. It is the home and the working directory of every command.
FOLDER = _isolate()
switch = Switch()


def say(text: str) -> None:
    print(f"{time.monotonic() - BEGAN:6.1f} {text}")


def right(text: str) -> NoReturn:
    print("right:", text)
    sys.exit(0)


def wrong(text: str) -> NoReturn:
    print("wrong:", *text.split())
    sys.exit(1)


def soon(seconds: float, test: Callable[[], T], pause: float | None = None) -> T:
    """Calls test until its result is true or the time is over, and returns the last result.

    The calls back off, unless a fixed pause is given.
    """
    start = time.monotonic()
    while not (found := test()) and time.monotonic() < start + seconds * SLOW:
        if pause:
            time.sleep(pause)
        else:
            back_off(start, 0.3)
    return found


def need(found: T | None, complaint: str) -> T:
    """Returns the result of soon or whole, or raises Timeout if it is false. For a wrong result, call wrong."""
    if not found:
        raise Timeout(complaint)
    return found


def wait(test: Callable[[], T | None], what: str, seconds: float = PATIENCE) -> T:
    """Returns the first true result of test, or raises Timeout."""
    return need(soon(seconds, test), f"waited {seconds * SLOW:g} s for {what}")


class Result(NamedTuple):
    status: int
    text: str  # standard output and standard error

    def checked(self, what: str) -> str:
        """Returns the output, or ends the case if the command has failed."""
        if self.status == EXIT_TIMED_OUT:
            raise Timeout(f"{what} did not end: {self.text}")
        if self.status:
            wrong(f"{what} ended with status {self.status}: {self.text}")
        return self.text


class Host:
    """One of the hosts n1 to n9. The product is installed on it, and runs after boot."""

    daemon: subprocess.Popen[bytes]  # set by boot

    def __init__(self, number: int, disk_mb: int = 48) -> None:
        self.name = f"n{number}"
        self.machine = switch.add(self.name, f"{SUBNET}.{number}")
        self.binary = DAEMON
        self.disk = f"{FOLDER}/{self.name}"
        self.state = f"{self.disk}/lib/supvisors/supervisord.state"
        self.env = {
            "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "HOME": FOLDER,
            "PROBE_HOST": self.name,
        }
        sh(f"mkdir -m 755 {self.disk} {self.disk}.run; mkdir -m 1777 {self.disk}.shm")
        sh(f"mount -n -t tmpfs -o size={disk_mb}m,mode=755 tmpfs {self.disk}")
        self.install()

    def __repr__(self) -> str:
        return self.name

    def install(self) -> None:
        """Gives the host an empty disk with a new installation."""
        sh(f"cd {self.disk}; rm -rf lib log srv filler; mkdir -p lib/etc/conf.d log srv")
        Path(self.disk, "lib/etc/supervisord.conf").write_text(CONFIG)

    def _on_host(self, *words: str) -> list[str]:
        enter = f"""hostname {self.name}
            mount -n --bind {self.disk}/lib /var/lib
            mount -n --bind {self.disk}/log /var/log
            mount -n --bind {self.disk}/srv /srv
            mount -n --bind {self.disk}.run /run
            mount -n --bind {self.disk}.shm /dev/shm
            exec "$@"
        """
        return ["ip", "netns", "exec", self.machine.space, "unshare", "--uts", "sh", "-ec", enter, "sh", *words]

    def _capture(self, command: list[str], title: str, stdin: str, limit: float) -> Result:
        """Runs a command. VERBOSE prints it under its title, unless that is empty."""
        try:
            done = subprocess.run(
                command,
                cwd=FOLDER,
                env=self.env,
                input=stdin.encode(),
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                timeout=limit * SLOW,
            )
            status, output = done.returncode, done.stdout
        except subprocess.TimeoutExpired as expired:
            status, output = EXIT_TIMED_OUT, expired.stdout or b""
        text = output.decode(errors="replace")
        if title and os.environ.get("VERBOSE"):
            say("\n         | ".join([f"{self}$ {title} -> {status}", *text.splitlines()]))
        return Result(status, text)

    def run(self, *words: str, stdin: str = "", limit: float = 90) -> Result:
        """Runs any command on the host, as root."""
        return self._capture(self._on_host(*words), shlex.join(words), stdin, limit)

    def tool(self, line: str) -> Result:
        """Runs a subcommand of supvisors with the host's configuration file."""
        return self.run(self.binary, *shlex.split(line), "-c", CONFIG_FILE)

    def ctl(self, line: str, stdin: str = "", limit: float = 90, quiet: bool = False, client: str = CLIENT) -> Result:
        """Runs supervisorctl against the host's socket. The client is not on the host, so it survives a power cut."""
        command = [client, "-s", f"unix://{self.disk}.run/supervisor.sock", *shlex.split(line)]
        return self._capture(command, "" if quiet else line, stdin, limit)

    def must(self, line: str, stdin: str = "") -> str:
        """Returns the output of a command of supervisorctl that must succeed."""
        return self.ctl(line, stdin).checked(f"{line} on {self}")

    def roll_out(self, line: str) -> str:
        """Like must, for a command that replaces replicas one after the other."""
        return self.ctl(line, limit=ROLLOUT_PATIENCE).checked(f"{line} on {self}")

    def boot(self, has_network: bool = True) -> "Host":
        """Starts the daemon, and waits until it answers. Without a network, the host has no address."""
        if has_network:
            self.machine.power_on()
        else:
            self.machine.unplug()
        command = self._on_host(self.binary, "-n", "-c", CONFIG_FILE)
        with open(f"{self.disk}.out", "a") as out:
            self.daemon = subprocess.Popen(
                command,
                cwd=FOLDER,
                env=self.env,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
                start_new_session=True,
            )

        def answers() -> bool:
            if self.daemon.poll() is not None:
                wrong(f"the daemon of {self} ended with status {self.daemon.returncode}: {self.log()[-500:]}")
            return self.ctl("pid", quiet=True).status == 0

        wait(answers, f"the daemon of {self}")
        return self

    def off(self) -> None:
        """Cuts the power. The host loses its processes, /run and /dev/shm. Its disk keeps even unsynced writes."""
        self.machine.power_off()
        self.daemon.wait()
        sh(f"find {self.disk}.run {self.disk}.shm -mindepth 1 -delete")
        # All hosts share one boot ID and one process 1, so the next daemon would take this for a crash, and keep the
        # stops. The file is changed in place, because the disk may be full.
        with contextlib.suppress(OSError), open(f"{self.state}/children", "r+b") as children:
            header = children.readline()
            children.seek(0)
            children.write(header.replace(b'"init_started"', b'"init_unknown"'))

    def kill(self) -> None:
        """Kills only the daemon."""
        self.daemon.kill()
        self.daemon.wait()

    def shutdown(self) -> None:
        """Stops the daemon as an init system does."""
        self.daemon.terminate()
        wait(lambda: self.daemon.poll() is not None, f"the shutdown of {self}", 90)

    def fill(self) -> None:
        """Fills the disk until free is called."""
        with open(f"{self.disk}/filler", "ab", buffering=0) as filler:
            try:
                while True:
                    filler.write(bytes(1 << 20))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def free(self) -> None:
        os.remove(f"{self.disk}/filler")

    def log(self) -> str:
        """Returns the daemon's output since the first boot."""
        return Path(f"{self.disk}.out").read_text(errors="replace")

    def processes(self) -> dict[int, str]:
        """Returns the command line of every process on the host except the daemon, as the kernel sees it."""
        found = {}
        for pid in set(self.machine.pids()) - {self.daemon.pid}:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                found[pid] = Path(f"/proc/{pid}/cmdline").read_text(errors="replace").replace("\0", " ").strip()
        return found

    def init(self) -> str:
        """Founds a cluster, and returns a join token."""
        return _join_token(self.tool("cluster init --yes --restart").checked("cluster init"))

    def token(self) -> str:
        return _join_token(self.must("join-token"))

    def join(self, token: str) -> Result:
        return self.tool(f"join {token} --yes --restart")

    def apps(self) -> dict[str, Any]:
        """Returns the output of `apps` by name. It is empty if the daemon does not answer."""
        try:
            apps, _ = json.JSONDecoder().raw_decode(self.ctl("apps -o json", limit=15, quiet=True).text)
        except ValueError:
            return {}
        return {app["name"]: app for app in apps}

    def sees(self, count: int) -> bool:
        """Reports whether the daemon is in OPERATION with exactly count running nodes."""
        return (
            "OPERATION" in self.ctl("sstate", quiet=True).text
            and self.ctl("instance_status", quiet=True).text.count(" RUNNING ") == count
        )


def _join_token(text: str) -> str:
    found = re.search(r"svj_\S+", text)
    return found[0] if found else wrong(f"the output has no join token: {text}")


def whole(*hosts: Host, seconds: float = PATIENCE) -> bool:
    """Reports whether these hosts come to form a cluster without any other."""
    return soon(seconds, lambda: all(host.sees(len(hosts)) for host in hosts), 0.7)


def cluster(count: int = 3, disk_mb: int = 48) -> list[Host]:
    """Boots hosts, and forms a cluster as docs/start/first-app.md describes."""
    hosts = [Host(number, disk_mb).boot() for number in range(1, count + 1)]
    token = hosts[0].init()
    for host in hosts[1:]:
        host.join(token).checked(f"join on {host}")
    need(whole(*hosts), "the cluster does not form")
    return hosts


def publish_names(*hosts: Host) -> None:
    """Makes the names of these hosts resolve to their present addresses. Other names no longer resolve."""
    names = "".join(f"{host.machine.address} {host.name}\n" for host in hosts)
    Path(FOLDER, "names").write_text("127.0.0.1 localhost\n" + names)
    resolver = Path(FOLDER, ".etc/resolv.conf")
    resolver.unlink(missing_ok=True)  # It may be a link to a file of the real machine.
    resolver.write_text("nameserver 127.0.0.1\n")


def cut(*hosts: Host) -> None:
    """Cuts hosts off from the rest. All hosts that are cut off still reach each other."""
    switch.connect(1, (host.name for host in hosts))


def heal(*hosts: Host) -> None:
    """Undoes cut for these hosts."""
    switch.connect(0, (host.name for host in hosts))
