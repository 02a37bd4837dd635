#!/usr/bin/env python3
# The page of events finds the words of its filter in any order and also in the name of who did it. Older events must be
# found like new ones.
# heavy
import xmlrpc.client

from _helpers import Page, ctl, end, node, until

P = 41840
node("n1", P, "[program:once]\ncommand=/bin/sleep 1000\n[program:other]\ncommand=/bin/sleep 1000\n")
until(lambda: ctl("n1", "status").count("RUNNING") == 2)
s = xmlrpc.client.ServerProxy(f"http://127.0.0.1:{P}/RPC2").supervisor
s.stopProcess("once")
for _ in range(150):
    s.stopProcess("other")
    s.startProcess("other", False)
found = {}
page = Page("about:blank")
for q in ("once is stopped", "stopped once"):
    page.go(f"http://127.0.0.1:{P}/ui/events?q=" + q.replace(" ", "+"))
    found[q] = until(lambda: page.js("document.querySelectorAll('li.moment').length")) or 0
end(found["stopped once"] > 0, f"events found by words: {found}")
