#!/usr/bin/env python3
# Two of three hosts are dead. The survivor takes commands and names the missing members. It deploys a hotfix although
# the app has an exclusive program, and runs prepare_once only with --force, or once the others are removed.
# needs: root ip unshare setpriv
# weight: 6
import os
import subprocess

from hosts import CLIENT, FOLDER, cluster, need, right, wait, whole, wrong
from probes import WEB, app, live, picture, runs

ONE = "[program:one]\ncommand=./probe lock\nexclusive=true\n"
MIGRATE = f"prepare_once=touch {FOLDER}/flags/migrated"


def stderr_of(line: str) -> str:
    """Runs a command that must succeed on the survivor."""
    command = [CLIENT, "-s", f"unix://{a.disk}.run/supervisor.sock", *line.split()]
    done = subprocess.run(command, cwd=FOLDER, env=a.env, input="value", capture_output=True, text=True, timeout=120)
    if done.returncode or "did not reach" in done.stdout:
        wrong(f"{line} ends with {done.returncode}: {done.stdout} {done.stderr}")
    return done.stderr


a, b, c = cluster()
a.must(app("v1", WEB + ONE))
if "did not reach" in (text := stderr_of("scale shop:web=2")):
    wrong(f"scale in the whole cluster says: {text}")
b.off()
c.off()
need(whole(a), "the survivor does not continue")
wait(lambda: runs("web", 2) and not live("one"), "the survivor to run all but the exclusive replica")

text = a.must(app("hotfix", WEB + ONE))
if not runs("web", 2, "hotfix") or live("one") or "warning: shop:one_0 does not run" not in text:
    wrong(f"the hotfix has left {picture()}: {text}")

for line in ("scale shop:web=1", "secret set shop KEY", "restart shop:web", "stop shop:web", "start shop:web"):
    if "did not reach n2, n3" not in (text := stderr_of(line)):
        wrong(f"{line} does not name the missing members: {text}")
if text := stderr_of("secret list shop"):
    wrong(f"a command that changes nothing says: {text}")

status, text = a.ctl(app("migration", WEB + ONE, MIGRATE))
if status != 1 or not all(word in text for word in ("--force", "spare", "remove-node")):
    wrong(f"a deploy with prepare_once ends with {status}: {text}")
if os.path.exists(f"{FOLDER}/flags/migrated"):
    wrong("prepare_once has run without --force")
if "did not reach n2, n3" not in (text := stderr_of(app("migration", WEB + ONE, MIGRATE) + " --force")):
    wrong(f"deploy does not name the missing members: {text}")
os.remove(f"{FOLDER}/flags/migrated")

a.must("remove-node n3")
a.must(app("half", WEB, MIGRATE))
if not os.path.exists(f"{FOLDER}/flags/migrated"):
    wrong("half of the members have not run prepare_once")
right("the survivor takes commands, and says whom they miss")
