#!/usr/bin/env python3
# The log has a line with a Turkish capital I with a dot. Whoever searches for the very word must find it.
import json
import urllib.parse
import urllib.request

from _helpers import ctl, d, end, node, until

P = 41845
word = "\u0130stanbul"
open(d + "/p.sh", "w").write(f"echo order from {word}; exec sleep 1000\n")
node("n1", P, f"[program:shop]\ncommand=/bin/sh {d}/p.sh\n")
until(lambda: "RUNNING" in ctl("n1", "status"))
until(lambda: "order" in ctl("n1", "tail", "shop"))


def find(text):
    return len(
        json.loads(
            urllib.request.urlopen(
                f"http://127.0.0.1:{P}/ui/api/log/search?"
                + urllib.parse.urlencode({"process": "shop", "channel": "stdout", "text": text})
            )
            .read()
            .splitlines()[-1]
        )["lines"]
    )


end(find(word) == 1, f'"{word}" is found in {find(word)} lines, "stanbul" in {find("stanbul")}')
