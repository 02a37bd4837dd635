#!/usr/bin/env python3
# What balena gives to each service beside the address and key: BALENA=1, its service name and where the update lock is
# (src/compose/service.ts).
from _helpers import PROCS, end, environ, node, until

node(
    "n",
    """[rest:device]
port=127.0.0.1:41460
apis=device
[device]
inject_env=true
lock_dir=@DIR@/locks
[program:app]
command=/bin/sleep 1000
startsecs=0
""",
)
e = until(lambda: environ(PROCS[0], "BALENA_SUPERVISOR_API_KEY")) or end(False, "no key in the environment")
missing = [k for k in ("BALENA", "BALENA_SERVICE_NAME", "BALENA_APP_LOCK_PATH") if k not in e]
end(not missing, f"a process has no {', '.join(missing)}")
