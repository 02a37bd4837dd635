#!/usr/bin/env python3
# A version keeps its Git commit through a rollback and a power cut. Lists and notifications show it.
# A cancelled deploy is an event, but no problem.
# needs: root ip unshare setpriv git
import shlex
from pathlib import Path
from threading import Thread

from hosts import CLIENT, FOLDER, Host, right, wait, wrong
from probes import app

WEB = "[program:web]\ncommand=./probe\nreplicas=1\nstartsecs=0\n"

host = Host(1)
events, problems = Path(FOLDER, "sent-events"), Path(FOLDER, "sent-problems")
events.touch()
problems.touch()
Path(host.disk, "lib/etc/conf.d/notify.conf").write_text(
    f"[notify:events]\ncommand=tee -a {events}\nwhen=rollout_done,rollout_failed\n"
    f"[notify:problems]\ncommand=tee -a {problems}\n"
)
host.boot()


def in_repository(script: str) -> str:
    return host.run("sh", "-ec", f"cd code; {script}").checked(script)


def commit(subject: str) -> str:
    """Commits all files, and returns the short hash."""
    in_repository(f"git add .; git commit --allow-empty -m {shlex.quote(subject)}")
    return in_repository("git rev-parse HEAD")[:7]


def await_output(command: str, text: str) -> None:
    wait(lambda: text in host.ctl(command).text, f"{text} in {command}")


deploy = app("code", WEB) + " --soak 0"
in_repository("git init; git config user.name Ann; git config user.email ann@example.test")
first = commit("Add <€>\x1b & more") + ' "Add <€> & more"'
host.must(deploy)
await_output("apps", f"version 1 (commit {first})")
await_output("releases", f"in use on supervisor  (commit {first})")

second = commit("Change nothing")
if "nothing would change" not in host.must(deploy + " --plan"):
    wrong("a new commit of the same files counts as a change")
in_repository(f"git archive HEAD | {shlex.quote(CLIENT)} -s unix:///run/supervisor.sock deploy - --soak 0")
await_output("apps", f'version 2 (commit {second} "Change nothing")')

cancelled = Thread(target=host.ctl, args=(app("code", WEB) + " --soak 600",))
cancelled.start()
await_output("apps", "deploying")
host.must("rollback shop")
cancelled.join()

if host.ctl(app("code", WEB, "prepare=false")).status != 1:
    wrong("the broken version has not failed")
wait(lambda: first in events.read_text(errors="replace"), "the commit in the notification of a deploy")
wait(lambda: f"{second}-dirty" in problems.read_text(errors="replace"), "the commit in the notification of a failure")
wait(lambda: "rollback was requested" in events.read_text(errors="replace"), "the event of the cancelled deploy")
if "rollback was requested" in problems.read_text(errors="replace"):
    wrong("the cancelled deploy has opened an alert")

host.must("rollback shop 1 --soak 0")
host.off()
host.boot()
await_output("apps", f"version 1 (commit {first})")
await_output("releases", f"(commit {second} ")
right("each version shows its commit")
