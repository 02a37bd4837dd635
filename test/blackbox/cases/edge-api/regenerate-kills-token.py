#!/usr/bin/env python3
# 000: POST /supervisor/v1/regenerate-api-key with "Authorization: Bearer <auth token>" and an appId renews the key of
# the application; the token goes on working.
import json

from _helpers import PROCS, call, end, environ, node, until

d = node(
    "n",
    """[rest]
port=127.0.0.1:41463
state_dir=@DIR@/state
[rest:device]
port=127.0.0.1:41460
apis=device
[device]
inject_env=true
allow=fleet
app_ids=app:1002
lock_dir=@DIR@/locks
[program:app]
command=/bin/sleep 1000
startsecs=0
""",
)
e = until(lambda: environ(PROCS[0], "RESIN_SUPERVISOR_API_KEY")) or end(False, "no key in the environment")
D = e["RESIN_SUPERVISOR_ADDRESS"]
H = {"Authorization": "Bearer " + open(d + "/state/global.key").read().strip()}
dev = json.loads(call(D + "/v1/device", headers=H)[1])["deviceId"]
s, b = call(D + "/supervisor/v1/regenerate-api-key", "POST", {"deviceId": dev, "appId": 1002}, H)
after = call(D + "/supervisor/v1/device", "POST", {"deviceId": dev, "method": "GET"}, H)[0]
old = call(D + "/v1/device?apikey=" + e["RESIN_SUPERVISOR_API_KEY"])[0]
end(
    after == 200 and old == 401,
    f"regenerate by the proxy: {s}; then the auth token of the operator gets {after}, the old key of the application {old}",
)
