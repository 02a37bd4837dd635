#!/usr/bin/env python3
# Somebody selects all of 100 processes on the page, and restarts them.
# heavy
import time

from _helpers import Page, ctl, end, node, until

P = 41825
node(
    "n1",
    P,
    "[program:w]\ncommand=/bin/sleep 1000\nnumprocs=100\nprocess_name=w%(process_num)02d\nstdout_logfile=NONE\nstderr_logfile=NONE\n",
)
until(lambda: ctl("n1", "status").count("RUNNING") == 100)
before = ctl("n1", "pid", "all").split()
page = Page(f"http://127.0.0.1:{P}/ui/processes")
until(lambda: page.js("!!document.querySelector('thead input')"))
page.js("document.querySelector('thead input').click()")
until(lambda: page.js("!!document.querySelector('.bulk')"))
time.sleep(1)
page.js("[...document.querySelectorAll('.bulk button')].find((b) => b.innerText.includes('Restart')).click()")
until(lambda: page.js("!!document.querySelector('dialog')"))
page.js("document.querySelector('dialog form .answers button:last-child').click()")
until(lambda: not {*before, "0"} & set(ctl("n1", "pid", "all").split()))
same = len(set(before) & set(ctl("n1", "pid", "all").split()))
end(
    same == 0,
    f"{same} of 100 processes were not restarted: {' '.join((page.js('document.querySelector(`#toasts`).innerText') or '').split())[:120]}",
)
