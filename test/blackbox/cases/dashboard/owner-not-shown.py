#!/usr/bin/env python3
# A process under QUORUM runs. Its page should tell its fencing token, at once or behind "Why?" (docs/programs/exclusive.md).
# heavy
import re

from _helpers import Page, cluster, ctl, d, end, until, untried

P = 33540


def current_token():
    why = ctl("n1", "why", "db")
    found = "RUNNING" in why.split("\n")[0] and re.search(r"token (\d+)", why)
    return found and found[1]


open(d + "/rules.xml", "w").write(
    '<root><application name="db"><start_sequence>1</start_sequence><partition_policy>QUORUM</partition_policy>'
    '<programs><program name="db"><start_sequence>1</start_sequence></program></programs></application></root>'
)
cluster(P, "[program:db]\ncommand=sleep 1000\nautostart=false\n", f"rules_files={d}/rules.xml\n")
if not until(current_token):
    untried("db has no owner")
page = Page(f"http://127.0.0.1:{P + 1}/ui/processes/db/db")
until(lambda: "RUNNING" in (page.js("document.querySelector('main')?.innerText") or ""))
page.js("[...document.querySelectorAll('main button')].find((b) => /why/i.test(b.innerText + b.ariaLabel))?.click()")
# The lease can expire on a busy machine, and db then restarts with a new token.
ok = until(lambda: (token := current_token()) and token in (page.js("document.body.innerHTML") or ""))
end(bool(ok), "the page of the process " + ("shows" if ok else "lacks") + " the token that why prints")
