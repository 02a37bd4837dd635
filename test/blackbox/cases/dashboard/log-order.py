#!/usr/bin/env python3
# A program writes to both streams in turn, without timestamps. The log on its page must have the lines in their order.
# heavy
from pathlib import Path

from _helpers import Page, ctl, d, end, node, until

P = 41837
Path(d, "p.sh").write_text(f"""
logged() {{ until grep -q "$1" {d}/n1/out {d}/n1/err; do sleep 0.1; done; sleep 0.1; }}
echo step-1; logged step-1; echo step-2 >&2; logged step-2; echo step-3; exec sleep 1000
""")
node("n1", P, f"[program:web]\ncommand=/bin/sh {d}/p.sh\nstdout_logfile=@/out\nstderr_logfile=@/err\n")
until(lambda: "step-3" in ctl("n1", "logs", "web"))
page = Page(f"http://127.0.0.1:{P}/ui/processes/web/web?tab=log&channel=both")
until(lambda: page.js("document.querySelectorAll('.l').length === 3"))
lines = page.js("[...document.querySelectorAll('.l')].map((l) => l.textContent.trim())")
end(lines == ["step-1", "step-2", "step-3"], f"the page shows {lines}")
