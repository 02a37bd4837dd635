#!/usr/bin/env python3
# A program runs on three nodes and crashes again and again on each. "What is wrong" should not blame one node alone: it names all three, or their number.
# heavy
import re

from _helpers import Page, cluster, ctl, end, until, untried

P = 33520


cluster(P, '[program:web]\ncommand=sh -c "sleep 1.5; exit 1"\nautorestart=true\n')
if not until(lambda: ctl("n1", "doctor").count("(flapping)") >= 3 or re.search("n1.*n2.*n3", ctl("n1", "doctor"))):
    untried("web does not flap")
page = Page(f"http://127.0.0.1:{P + 1}/ui/")


def text():
    return " ".join(
        (page.js("document.querySelector('[aria-label=\"What is wrong\"], .wrong')?.innerText") or "").split()
    )


until(lambda: "web" in text() and re.search(r"\blive\b", page.js("document.body.innerText") or ""))
ok = until(
    lambda: all(n in text() for n in ("n1", "n2", "n3")) or re.search(r"(3|three|all)( of 3)? (nodes|copies)", text()),
)
end(bool(ok), f"web flaps on n1, n2 and n3, and the page says: {text()[:170]}")
