"""Three hosts with default timeouts, one of which is behind a wire, and a watch for incidents among them."""

import math
import sys
import time
from collections import Counter
from pathlib import Path

from hosts import EXIT_SKIPPED, FOLDER, SUBNET, need, switch, wait, whole
from on_call import MACHINE_CHECKS, Site
from probes import app, events, live, runs
from slow_links import PERFECT, Link, Wire, has_tap_devices, use_cubic

JOB_PERIOD = 10  # seconds

# Each node gets a replica of both programs.
REPLICAS = """[program:web]
command=./probe lock
replicas=3
[program:sole]
command=./probe lock
replicas=3
exclusive=true
"""

JOB = f"""[program:tick]
command=./probe lock job 0
schedule=*/{JOB_PERIOD} * * * * *
replicas=1
exclusive=true
"""

# A classic cluster also has a program in its local files, which the rules place behind the wire.
LISTED = f"""[inet_http_server]
port=*:9001
username=ops
password=lab-password
[group:plant]
programs=pump
[program:pump]
command={FOLDER}/plant/probe lock
autostart=false
[rpcinterface:supvisors]
supvisors_list=<n1>n1:9001,<n2>n2:9001,<n3>n3:9001
rules_files={FOLDER}/rules.xml
"""

RULES = """<root><application name="plant"><start_sequence>1</start_sequence><programs><program name="pump">
<identifiers>{nodes}</identifiers><start_sequence>1</start_sequence>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
</program></programs></application></root>"""


class Lab(Site):
    """A running cluster. The host `remote` is behind the wire from the start, so the cluster forms over that link.

    formed_by is "join" or "list", and role, which is that of the remote host, is "master" or "follower".
    """

    def __init__(self, formed_by: str, role: str, link: Link = PERFECT, options: str = "") -> None:
        if not has_tap_devices():
            print("needs /dev/net/tun")
            sys.exit(EXIT_SKIPPED)
        super().__init__(1, 2, 3, disk_mb=2048)
        self.remote = {"master": self.hosts[0], "follower": self.hosts[2]}[role]
        self.others = [host for host in self.hosts if host is not self.remote]
        for host in self.hosts:
            use_cubic(host.machine, f"{SUBNET}.0/24")
        self.wire = Wire(switch, self.remote.machine, link)
        if formed_by == "list":
            self._form_by_list(options)
        else:
            self.form(options)
        need((self.find_master() is self.remote) == (role == "master"), f"{self.remote} has not become the {role}")

    def _form_by_list(self, options: str) -> None:
        app("plant")  # Only its probe is used.
        nodes = ",".join(host.name for host in [self.remote, *self.others])
        Path(FOLDER, "rules.xml").write_text(RULES.format(nodes=nodes))
        for host in self.hosts:
            Path(host.disk, "lib/etc/conf.d/cluster.conf").write_text(LISTED + options)
            host.boot()
        need(whole(*self.hosts), "the cluster does not form")
        wait(lambda: live("pump"), "the program of the rules")

    def deploy_shop(self, more_programs: str = "") -> None:
        """Gives each host an ordinary and an exclusive replica."""
        self.others[0].roll_out(app("shop", REPLICAS + more_programs))
        for program in "web", "sole":
            wait(lambda: runs(program, 3), f"the replicas of {program}")
            need(len({probe.host for probe in live(program)}) == 3, f"a host has no replica of {program}")


class Watch:
    """Finds the incidents since its creation. It reads only files, so it adds no traffic that could prove life."""

    def __init__(self, lab: Lab) -> None:
        self._lab = lab
        self._began = time.time()
        self._log_sizes = {host: len(host.log()) for host in lab.hosts}
        self._probes = [probe for probe in live() if probe.code in ("shop", "plant")]

    def find_incidents(self) -> list[str]:
        running, logs = live(), self.read_logs()
        found = {
            "lost nodes": [line for line in logs if " is lost: " in line or "node left" in line],
            "elections": [line for line in logs if "is in state ELECTION" in line],
            "stops": [f"{probe.name} on {probe.host}" for probe in self._probes if probe not in running],
            "starts": self._find_notes("begin"),
            "duplicates": self._find_notes("twice"),
            "missed or repeated jobs": self._find_wrong_runs(),
            "alerts": [str(alert) for alert in self._lab.alerts if alert["check"] not in MACHINE_CHECKS],
        }
        return [f"{kind}: {len(cases)}, such as {cases[0]}" for kind, cases in found.items() if cases]

    def read_logs(self) -> list[str]:
        return [f"{host}: {line}" for host, size in self._log_sizes.items() for line in host.log()[size:].splitlines()]

    def _find_notes(self, kind: str) -> list[str]:
        names = {probe.name for probe in self._probes}
        return [f"{e.name} on {e.host}" for e in events(kind) if e.time > self._began and e.name in names]

    def _find_wrong_runs(self) -> list[str]:
        """The job may be late, but it must run once in each whole period."""
        counts = Counter(int(event.time / JOB_PERIOD) for event in events("job"))
        periods = range(math.ceil(self._began / JOB_PERIOD), int(time.time() / JOB_PERIOD))
        return [f"{counts[n]} runs at {time.ctime(n * JOB_PERIOD)}" for n in periods if counts[n] != 1]
