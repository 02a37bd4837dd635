"""The three hosts of a history, and the means to act on them. Importing this module needs root."""

import itertools
import json
import math
import os
import re
import time
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Any

from hosts import CLIENT, DAEMON, FOLDER, Host, Result, cut, heal, say, sh
from on_call import MACHINE_CHECKS, form_cluster, serve_webhook

from .journal import REPEATED, Absence, Alert, Event, Journal, Problem, Wait
from .lives import Ledger
from .script import ABSENCES, HOSTS, Line, Script
from .sets import BROKEN, Version, write_folder

TIMEOUTS = "node_timeout=4\nownership_lease=8\n"
# A command that takes longer counts as hanging. A roll-out that waits for a lease and then rolls back is the slowest.
COMMAND_LIMIT = 150


def knows_step_scope(daemon: str) -> bool:
    return b"step_scope" in Path(daemon).read_bytes()


def knows_wait(daemon: str) -> bool:
    return b"ops.wait" in Path(daemon).read_bytes()


class Site:
    def __init__(self, script: Script) -> None:
        # Daemons with equal pids in separate pid namespaces would share the name of a cgroup, and kill each other's jobs.
        sh("[ ! -d /sys/fs/cgroup ] || mount -n -t tmpfs tmpfs /sys/fs/cgroup")
        self.hosts = {name: Host(number) for number, name in enumerate(HOSTS, 1)}
        self.clients = dict.fromkeys(HOSTS, CLIENT)
        if script.starts_on_release:
            for name, host in self.hosts.items():
                host.binary = f"{os.environ['RELEASE']}/supvisors"
                self.clients[name] = f"{os.environ['RELEASE']}/supervisorctl"
        has_scopes = knows_step_scope(self.hosts["n1"].binary)
        self.journal = Journal(features=script.features if has_scopes else script.features - {"scopes"})
        if script.starts_on_release:
            self.journal.hosts_on_release.update(HOSTS)
        self._has_wait = knows_wait(DAEMON)
        self.ledger = Ledger(Path(FOLDER, "programs"))
        self._draft = Version()  # the operator's folder, without the mistakes
        self._numbers = itertools.count(1)

        url = serve_webhook(self._receive)
        options = "[supervisord]\nrestore_state=true\n" if "restore-state" in script.features else "[supervisord]\n"
        for host in self.hosts.values():
            Path(host.disk, "lib/etc/conf.d/site.conf").write_text(f"[notify:chat]\nurl={url}\ngather=2\n")
            main_file = Path(host.disk, "lib/etc/supervisord.conf")
            main_file.write_text(main_file.read_text().replace("[supervisord]\n", options))
        form_cluster(list(self.hosts.values()), TIMEOUTS)

    def _receive(self, message: dict[str, Any]) -> None:
        for problem in (event["problem"] for event in message["events"]):
            say(f"    alert from {message['node']}: {problem['status']} {problem['key']}: {problem['summary']}")
            if problem["status"] == "closed":
                self.journal.recoveries.append((time.time(), problem["key"]))
            if problem["status"] != "open" or problem["check"] in MACHINE_CHECKS:
                continue
            since = problem.get("since")
            alert = Alert(
                received=time.time(),
                sender=message["node"],
                key=problem["key"],
                check=problem["check"],
                summary=problem["summary"],
                since=datetime.fromisoformat(re.sub(r"(\.\d+)?Z$", "+00:00", since)).timestamp() if since else None,
                is_from_old_node=message["node"] in self.journal.hosts_on_release,
            )
            self.journal.alerts.append(alert)

    def absence_of(self, host: str) -> Absence | None:
        return next((each for each in self.journal.absences if each.host == host and each.ended == math.inf), None)

    def present(self) -> list[str]:
        return [host for host in HOSTS if not self.absence_of(host)]

    def ctl(self, host: str, line: str, limit: float = COMMAND_LIMIT) -> Result:
        return self.hosts[host].ctl(line, limit=limit, quiet=True, client=self.clients[host])

    def is_possible(self, line: Line) -> bool:
        """Reports whether the host of a line is in a state in which the line makes sense."""
        absence = self.absence_of(line.host)
        if line.verb == "return":
            return absence is not None
        if line.verb == "cut":  # All hosts that are cut off would reach each other.
            return absence is None and not any(each.kind == "cut" for each in map(self.absence_of, HOSTS) if each)
        if line.verb in ABSENCES or line.verb == "upgrade":
            return absence is None
        return absence is None or absence.kind == "cut"

    def begin(self, line: Line) -> Event:
        """Enters a line into the journal. The caller then passes the event to perform."""
        event = Event(line=line, began=time.time(), alive_before=self.ledger.alive())
        event.is_on_old_node = line.host in self.journal.hosts_on_release
        event.is_beside_old_node = bool(self.journal.hosts_on_release)
        if line.verb in ABSENCES:
            self.journal.absences.append(Absence(host=line.host, kind=line.verb, began=event.began))
        if line.verb == "apply":
            event.version = self._draw_version(line)
        self.journal.events.append(event)
        say(str(line))
        return event

    def _draw_version(self, line: Line) -> Version | None:
        change, program, number = line.words[1], line.words[-1], next(self._numbers) + 1
        if change == "--back":
            return None
        if change == "broken":
            return self._draft.edited(program, BROKEN)
        if change == "wrong-folder":
            return Version(is_wrong_folder=True)
        if change == "edit":
            self._draft = self._draft.edited(program, f"v{number}")
        elif change == "rename":
            self._draft = replace(self._draft, exclusive=f"billing{number}")
        return self._draft

    def apply(self, host: str, version: Version | None, features: frozenset[str]) -> Result:
        """Applies a version, or the previous one if version is None."""
        target = "--back"
        if version:
            target = f"{FOLDER}/set{next(self._numbers)}"
            write_folder(Path(target), version, features, self.ledger.script)
        return self._repeat_if_advised(host, f"apply --yes --soak 1 {target}", "--force")

    def _repeat_if_advised(self, host: str, command: str, flag: str) -> Result:
        """Runs a command. If its refusal names a flag, the operator runs it again with that flag."""
        first = self.ctl(host, command)
        if first.status == 0 or flag not in first.text:
            return first
        second = self.ctl(host, f"{command} {flag}")
        return second._replace(text=f"{first.text}\n{REPEATED} {flag}\n{second.text}")

    def perform(self, event: Event, exclusive: str) -> None:
        """Carries out an event, and waits for its end. exclusive is the present name of the exclusive program."""
        line = event.line
        if line.verb == "crash":
            self.ledger.crash(line.words[1], float(line.words[2]))
        elif line.verb in ABSENCES:
            self._take_away(self.hosts[line.host], line.verb)
        elif line.verb == "return":
            self._bring_back(self.hosts[line.host])
        elif line.verb == "upgrade":
            event.status, event.output = self._upgrade(line.host)
        elif line.verb == "apply":
            event.status, event.output = self.apply(line.host, event.version, self.journal.features)
        elif line.verb == "drain":
            event.status, event.output = self._drain(line)
        else:
            # A command that doctor has advised has the present name already.
            command = re.sub(r"billing\d*", exclusive, " ".join(line.words))
            event.status, event.output = self.ctl(line.host, command)
        event.alive_after = self.ledger.alive()
        event.ended = time.time()
        if event.output or event.status:
            say("\n         | ".join([f"  {event} ends with {event.status}", *event.output.splitlines()]))

    def _drain(self, line: Line) -> Result:
        """Drains a host. If the steps have no scope, the operator reads the refusal, and accepts their repetition."""
        command = " ".join(line.words)
        if "scopes" in self.journal.features:
            return self.ctl(line.host, command)
        return self._repeat_if_advised(line.host, command, "--repeat-steps")

    def _take_away(self, host: Host, kind: str) -> None:
        if kind == "cut":
            cut(host)
        elif kind == "kill":
            host.kill()
        else:
            if kind == "shutdown":
                host.shutdown()
            host.off()

    def _bring_back(self, host: Host) -> None:
        absence = self.absence_of(host.name)
        assert absence, f"{host} is not absent"
        if absence.kind == "cut":
            heal(host)
        else:
            host.boot()
        absence.ended = time.time()

    def _upgrade(self, host: str) -> Result:
        result = self.hosts[host].ctl(f"upgrade {DAEMON}", limit=COMMAND_LIMIT, quiet=True)
        self.hosts[host].binary, self.clients[host] = DAEMON, CLIENT
        self.journal.hosts_on_release.discard(host)
        return result

    def wait(self, seconds: int) -> Wait | None:
        """Runs `wait` on the host that has returned last. It returns None if a host is absent, or lacks the command."""
        if len(self.present()) < len(HOSTS):
            return None
        host = max(self.journal.absences, key=lambda each: each.ended).host if self.journal.absences else HOSTS[0]
        if not self._has_wait or host in self.journal.hosts_on_release:
            return None
        began = time.time()
        status, output = self.ctl(host, f"wait --timeout {seconds}s")
        return Wait(began=began, ended=time.time(), status=status, output=output)

    def ask_doctor(self, host: str) -> list[Problem] | None:
        """Returns the problems that do not depend on the machine, or None if doctor gives no list."""
        output = self.ctl(host, "doctor -o json", limit=30).text
        start = re.search(r"^\[", output, re.MULTILINE)
        if not start:
            return None
        return [
            Problem(
                check=each["check"],
                name=each.get("name", ""),
                text=" ".join([each["problem"], each.get("impact", ""), *each.get("processes", [])]).strip(),
                advice=f"{each.get('command', '')}; {each.get('cure', '')}",
            )
            for each in json.JSONDecoder().raw_decode(output[start.start() :])[0]
            if each["check"] not in MACHINE_CHECKS
        ]

    def ask_status(self, host: str) -> set[tuple[str, int]]:
        """Returns the names and pids of the processes that `status` lists as RUNNING on a host, except the job."""
        output = self.ctl(host, f"status --nodes {host}", limit=30).text
        found = re.findall(r"(\w+) +RUNNING +pid (\d+)", output)
        return {(name, int(pid)) for name, pid in found if not name.startswith("backup")}
