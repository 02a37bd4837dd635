#!/usr/bin/env python3
# A replica on each host waits for a step with the step_scope HOST. The step must run on the replica's own host first:
# in the first set, when a set changes its command, and after a reboot. "apply --back" must not run it.
# needs: root ip unshare setpriv

from pathlib import Path

from hosts import FOLDER, cluster, right, soon, wrong

folder = Path(FOLDER, "set")
folder.mkdir()
(folder / "rules.xml").write_text("""<root><application name="pipe"><start_sequence>1</start_sequence><programs>
<program name="mount"><start_sequence>1</start_sequence><wait_exit>true</wait_exit><step_scope>HOST</step_scope>
<required>true</required></program></programs></application></root>""")
n1, n2 = cluster(2)


def apply(version: int) -> None:
    (folder / "pipe.conf").write_text(f"""
[group:pipe]
programs=mount,worker
[program:mount]
command=sh -c "sleep 0.3; echo mount{version} >>{FOLDER}/$(hostname).runs"
autorestart=false
startsecs=0
[program:worker]
command=sh -c "echo worker{version} >>{FOLDER}/$(hostname).runs; exec sleep 1000"
startsecs=0
replicas=all
depends_on=mount(exited)
""")
    n1.must(f"apply --yes --soak 0 {folder}")


def ran(**wanted: str) -> None:
    files = {host: Path(FOLDER, f"{host}.runs") for host in wanted}

    def read() -> dict[str, str]:
        return {host: " ".join(file.read_text().split()) if file.exists() else "" for host, file in files.items()}

    if not soon(60, lambda: read() == wanted):
        wrong(f"the runs are {read()}, not {wanted}")
    for file in files.values():
        file.unlink(missing_ok=True)


apply(1)
ran(n1="mount1 worker1", n2="mount1 worker1")
apply(2)
ran(n1="mount2 worker2", n2="mount2 worker2")
n1.must("apply --back --yes --soak 0")
ran(n1="worker1", n2="worker1")
n2.shutdown()
n2.boot()
ran(n1="", n2="mount1 worker1")
right("the step prepares each host before its replica starts")
