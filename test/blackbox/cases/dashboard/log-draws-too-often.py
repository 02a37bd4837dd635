#!/usr/bin/env python3
# A program writes 100 lines a second. The page of its log must not be drawn 100 times a second: with some thousand
# lines that stops the browser.
# heavy
import sys

from _helpers import Page, ctl, d, end, node, until

P = 41820
open(d + "/p.py", "w").write('import time\nwhile True:\n    print("GET / 200", flush=True); time.sleep(0.01)\n')
node("n1", P, f"[program:web]\ncommand={sys.executable} {d}/p.py\n")
until(lambda: "RUNNING" in ctl("n1", "status"))
page = Page(f"http://127.0.0.1:{P}/ui/processes/web/web")
until(lambda: page.js("document.querySelectorAll('.l').length > 20"))
drawn = page.js(
    "new Promise((done) => { let n = 0; const begin = performance.now(); new MutationObserver(() => { const s = (performance.now() - begin) / 1000; n++; if (s > 3) done(n / s); }).observe(document.querySelector('.pane'), { childList: true, subtree: true }); })"
)
end(drawn <= 20, f"the lines of the log are drawn {drawn:.0f} times a second")
