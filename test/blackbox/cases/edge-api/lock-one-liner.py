#!/usr/bin/env python3
# docs/reference/api/device.md, Update locks: (set -o noclobber; > "$SUPVISORS_UPDATE_LOCK") && work; rm -f
# "$SUPVISORS_UPDATE_LOCK" A program that begins with this line must do its work after each start, and must not remove
# the lock that the daemon holds meanwhile.
import json

from _helpers import call, end, node, until

d = node(
    "n",
    """[inet_http_server]
port=127.0.0.1:41461
[rest:device]
port=127.0.0.1:41460
apis=device
[device]
inject_env=true
lock_dir=@DIR@/locks
[program:app]
command=/bin/bash @DIR@/app.sh
""",
)
open(d + "/app.sh", "w").write(
    "work() { echo worked >> " + d + "/log; }\necho started >> " + d + "/log\n"
    '(set -o noclobber; > "$SUPVISORS_UPDATE_LOCK") && work; rm -f "$SUPVISORS_UPDATE_LOCK"\nexec sleep 1000\n'
)


def log():
    return open(d + "/log").read().split()


def S():
    return json.loads(call("http://127.0.0.1:41461/supervisor/getProcessInfo/app")[1])["statename"]


until(lambda: S() == "RUNNING")
s, b = call("http://127.0.0.1:41460/v1/restart", "POST", {"appId": "app"})
until(lambda: log().count("worked") >= 2)
end(
    log().count("worked") == log().count("started") >= 2,
    f"restart: {s} {b}; the program was started {log().count('started')} times and did its work {log().count('worked')} times",
)
