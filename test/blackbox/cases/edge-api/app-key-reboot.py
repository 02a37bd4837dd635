#!/usr/bin/env python3
# 000/001: "From the app on the device: curl -X POST
# $RESIN_SUPERVISOR_ADDRESS/v1/reboot?apikey=$RESIN_SUPERVISOR_API_KEY" answers 202.
from _helpers import PROCS, call, end, environ, node, until

node(
    "n",
    """[rest:device]
port=127.0.0.1:41460
apis=device
[device]
inject_env=true
allow=reboot, shutdown, host-config
dry_run=true
reboot_command=/bin/echo harmless
shutdown_command=/bin/echo harmless
hostname_command=/bin/echo {hostname}
lock_dir=@DIR@/locks
[program:app]
command=/bin/sleep 1000
startsecs=0
""",
)
e = until(lambda: environ(PROCS[0], "RESIN_SUPERVISOR_API_KEY")) or end(False, "no key in the environment")
A, K = e["RESIN_SUPERVISOR_ADDRESS"], "?apikey=" + e["RESIN_SUPERVISOR_API_KEY"]
got = {
    "PATCH host-config": call(A + "/v1/device/host-config" + K, "PATCH", {"network": {"hostname": "x"}})[0],
    "GET host-config": call(A + "/v1/device/host-config" + K)[0],
    "POST tcp-ping": call(A + "/v1/tcp-ping" + K, "POST")[0],
    "POST reboot": call(A + "/v1/reboot" + K, "POST")[0],
}
bare = call(A + "/v1/device/host-config")[0]
end(
    set(got.values()) <= {200, 202, 204},
    f"with the key of the application {got}; without any key host-config is {bare}",
)
