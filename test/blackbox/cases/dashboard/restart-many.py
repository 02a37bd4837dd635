#!/usr/bin/env python3
# Somebody selects all of 100 processes on the page, and restarts them.
# heavy
# weight: 12
import time

from _helpers import Page, ctl, end, node, until, untried

P = 41825
node(
    "n1",
    P,
    "[program:w]\ncommand=/bin/sleep 1000\nnumprocs=100\nprocess_name=w%(process_num)02d\nstdout_logfile=NONE\nstderr_logfile=NONE\n",
)
until(lambda: ctl("n1", "status").count("RUNNING") == 100)
before = ctl("n1", "pid", "all").split()
page = Page(f"http://127.0.0.1:{P}/ui/processes")


def await_element(selector):
    if not until(lambda: page.js(f"!!document.querySelector('{selector}')")):
        untried(f"the page has no {selector}")


await_element("thead input")
page.js("document.querySelector('thead input').click()")
await_element(".bulk")
time.sleep(1)
page.js("[...document.querySelectorAll('.bulk button')].find((b) => b.innerText.includes('Restart')).click()")
await_element("dialog")
page.js("document.querySelector('dialog form .answers button:last-child').click()")


def count_unchanged():
    pids = ctl("n1", "pid", "all").split()
    return sum(pid in before or pid == "0" for pid in pids) if len(pids) == 100 else 100


# A starved browser sends the 100 requests slowly, so the wait lasts as long as there is progress.
same = 100
while same and until(lambda: count_unchanged() < same):
    time.sleep(1)
    same = min(same, count_unchanged())
end(
    same == 0,
    f"{same} of 100 processes were not restarted: {' '.join((page.js('document.querySelector(`#toasts`).innerText') or '').split())[:120]}",
)
