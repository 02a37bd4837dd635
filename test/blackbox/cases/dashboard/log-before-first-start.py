#!/usr/bin/env python3
# Somebody opens the page of a program that was never started, starts it there, and wants to see what it writes.
# heavy
import time

from _helpers import Page, ctl, end, node, until

P = 41815
node(
    "n1",
    P,
    '[program:web]\ncommand=/bin/sh -c "while :; do echo hello; sleep 0.5; done"\nautostart=false\nstdout_logfile=@/web.log\n',
)
until(lambda: "STOPPED" in ctl("n1", "status"))
page = Page(f"http://127.0.0.1:{P}/ui/processes/web/web")
until(lambda: page.js("!!document.querySelector('.pane')"))
time.sleep(1)
page.js("document.querySelector('.head [data-do=start]').click()")
until(lambda: "hello" in (page.js("document.querySelector('.log').innerText") or ""))
text = page.js("document.querySelector('.log').innerText.split('\\n').filter(Boolean).slice(-2).join(', ')")
end("hello" in text, f"after the start, the page shows: {text}")
