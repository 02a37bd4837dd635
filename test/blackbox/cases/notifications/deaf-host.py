#!/usr/bin/env python3
# The Master hears nothing for some seconds, three times. No alert should report a healthy host, or a loss that was
# brief. One should say that the deaf host is flapping.
# needs: root ip unshare setpriv
# weight: 8
import time

from hosts import need, right, soon, switch, wait, whole, wrong
from on_call import MACHINE_CHECKS, Site
from probes import app

site = Site(1, 2, 3)
site.form(timeouts="node_timeout=5\n")
deaf = site.find_master()
healthy = [host for host in site.hosts if host is not deaf]
deaf.roll_out(app("v1"))


def find_summaries() -> list[str]:
    return [alert["summary"] for alert in site.alerts if alert["check"] not in MACHINE_CHECKS]


for _ in range(3):
    for host in healthy:
        host.machine.silence(deaf.machine)
    began = time.monotonic()
    need(whole(deaf) and whole(*healthy), "the hosts do not notice the pause")
    switch.heal()
    need(whole(*site.hosts), "the cluster does not heal")
    need(time.monotonic() - began < 35 or not find_summaries(), "the machine is too busy for a brief pause")
wait(find_summaries, "an alert")
soon(10, lambda: find_summaries()[1:])
if find_summaries() != [f"{deaf} is flapping: it is lost again and again"]:
    wrong(f"the pauses of {deaf} have sent {find_summaries()}")
right("the only alert says that the deaf host is flapping")
