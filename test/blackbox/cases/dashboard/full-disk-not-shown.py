#!/usr/bin/env python3
# The disk of a log is full, and doctor reports an error. The overview shows it, and does not say that nothing is wrong.
# heavy
from _helpers import Page, ctl, end, node, until, untried

P = 29952
node(
    "n1",
    P,
    '[program:web]\ncommand=sh -c "while seq 1000; do sleep 1; done"\n'
    "stdout_logfile=/dev/full\nstdout_logfile_maxbytes=0\n",
)
if not until(lambda: "no space" in ctl("n1", "doctor")):
    untried("doctor does not report the disk")
page = Page(f"http://127.0.0.1:{P}/ui/")


def text() -> str:
    return " ".join((page.js("document.querySelector('.wrong, .fine')?.innerText") or "").split())


end(bool(until(lambda: "no space" in text())), f"the overview says: {text()[:170]}")
