#!/usr/bin/env python3
# n3 loses its link, also to the webhook, while the database keeps running on n1. When the link returns, n3 should send
# nothing about the others. Then n1 and n2 really die, and n3 should report them, and the database as out of reach.
# needs: root ip unshare setpriv
# weight: 12
from pathlib import Path

from hosts import FOLDER, cut, heal, need, right, soon, wait, whole, wrong
from on_call import MACHINE_CHECKS, Site

RULES = """<root><application name="db"><start_sequence>1</start_sequence><programs><program name="db">
<identifiers>n1</identifiers><start_sequence>1</start_sequence><required>true</required>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application></root>"""

site = Site(1, 2, 3)
site.form(timeouts="node_timeout=8\n")
n1, n2, n3 = site.hosts
folder = Path(FOLDER, "set")
folder.mkdir()
(folder / "db.conf").write_text("[program:db]\ncommand=sleep 1000\nautostart=false\n")
(folder / "rules.xml").write_text(RULES)
n1.roll_out(f"apply --yes --soak 1 {folder}")


def find_summaries() -> list[str]:
    """Returns the alerts, without the true ones about the cut of n3."""
    alerts = [alert for alert in site.alerts if alert["check"] not in MACHINE_CHECKS and alert["key"] != "node/n3"]
    return [alert["summary"] for alert in alerts]


def says(text: str) -> bool:
    return text in n3.ctl("doctor", quiet=True).text


cut(n3)
wait(lambda: says("No resource available"), "n3 to miss the database")
soon(15, lambda: says("[notify:ops]"))
heal(n3)
need(whole(*site.hosts), "the cluster does not heal")
if soon(45, find_summaries):
    wrong(f"db has run all the time, but these alerts have arrived: {find_summaries()}")
wait(lambda: not says("[notify:ops]"), "doctor to forget the failed delivery")

n1.off()
n2.off()
wait(lambda: len(find_summaries()) >= 3, "the alerts about n1, n2 and db", seconds=120)
for expected in ("db is out of reach", "n1 is lost: its process is out of reach (db)", "n2 is lost"):
    if not any(summary.startswith(expected) for summary in find_summaries()):
        wrong(f"no alert says {expected!r}: {find_summaries()}")
right("the cut was silent, and the outage was not")
