#!/usr/bin/env python3
# Two daemons share /etc, and get a new app at once. Only one should run useradd, because a concurrent run would change
# the user ID, and lock the app out of its files.
# needs: root ip unshare setpriv useradd
import os
from pathlib import Path

from hosts import FOLDER, Host, need, right, whole, wrong

os.chdir(FOLDER)
Path("useradd").write_text(f'#!/bin/sh\necho run >>{FOLDER}/runs\nsleep 1\nexec /usr/sbin/useradd "$@"\n')
Path("useradd").chmod(0o755)
Path("once").mkdir()
Path("once/supvisors.conf").write_text("[app:once]\nprepare=touch built\n[program:web]\ncommand=sleep 1000\n")

first, second = Host(1), Host(2)
for host in (first, second):
    host.env["PATH"] = f"{FOLDER}:{host.env['PATH']}"
    host.boot()
second.join(first.init()).checked("join")
need(whole(first, second), "the cluster does not form")
first.must("deploy ./once --soak 0")
if (runs := Path("runs").read_text().count("run")) != 1:
    wrong(f"useradd ran {runs} times")
right("useradd ran once")
