#!/usr/bin/env python3
# A script writes in colours with tput, as many do: "tput sgr0" is ESC ( B ESC [ m, "tput civis" is ESC [ ? 2 5 l.
# heavy
from _helpers import Page, ctl, d, end, node, until

P = 41835
open(d + "/p.sh", "w").write(
    "printf '\\033[31mFAILED\\033(B\\033[m: 3 tests\\n\\033[?25lworking\\033[?25h\\n'; exec sleep 1000\n"
)
node("n1", P, f"[program:tests]\ncommand=/bin/sh {d}/p.sh\n")
until(lambda: "RUNNING" in ctl("n1", "status"))
page = Page(f"http://127.0.0.1:{P}/ui/processes/tests/tests")
until(lambda: page.js("document.querySelectorAll('.l').length > 1"))
text = page.js("document.querySelector('.pane').textContent").replace("\x1b", "").split("\n")[:2]
end(text == ["FAILED: 3 tests", "working"], f"the page shows {text}")
