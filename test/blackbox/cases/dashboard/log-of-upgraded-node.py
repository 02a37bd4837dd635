#!/usr/bin/env python3
# The page of n1 follows the log of a program of n2. Then n2 is upgraded in place: its programs run on, and so must the
# log on the page.
# heavy
import time

from _helpers import Page, ctl, end, node, until

P = 41810
cluster = f"[rpcinterface:supvisors]\nsupvisors_list=<n1>127.0.0.1:{P},<n2>127.0.0.1:{P + 1}\nsynchro_options=LIST\n"
for i in (1, 2):
    node(
        f"n{i}",
        P + i - 1,
        f'[program:clock{i}]\ncommand=/bin/sh -c "while :; do date +%%s; sleep 0.5; done"\n',
        cluster + f"event_port={P + 10 + i}\n",
    )
until(lambda: "RUNNING" in ctl("n2", "status"))
until(lambda: "clock2" in ctl("n1", "sstatus") and "OPERATION" in ctl("n1", "sstate"))
page = Page(f"http://127.0.0.1:{P}/ui/processes/clock2/clock2")


def late():
    return time.time() - int((page.js("document.querySelector('.pane')?.textContent || ''") or "0").split()[-1] or 0)


try:
    follows = until(lambda: page.js("!!document.querySelector('.l')") and late() < 3)
except (IndexError, ValueError):
    follows = False
if not follows:
    end(False, "the page does not follow the log at all")
ctl("n2", "upgrade")
time.sleep(12)  # By then, a page that no longer follows the log is clearly behind.
until(lambda: late() < 3)
behind = late()
end(
    behind < 4,
    f"after the upgrade of its node, the last line of the log on the page is {behind:.0f} s old, with the note: {page.js('document.querySelector(`.log .note`)?.innerText')}",
)
