#!/usr/bin/env python3
# docs/reference/api/device.md: legacy_locks=true makes /tmp/balena/updates.lock lock the node. Programs for devices create the
# file, not its directory, which is always there on a device.
import os

from _helpers import call, end, node, until

before = os.path.isdir("/tmp/balena")
node(
    "n",
    """[rest:device]
port=127.0.0.1:41460
apis=device
[device]
legacy_locks=true
lock_dir=@DIR@/locks
""",
)
until(lambda: call("http://127.0.0.1:41460/v1/device")[0] == 200)
there = os.path.isdir("/tmp/balena")
if there and not before:
    os.rmdir("/tmp/balena")
end(
    there,
    f"with legacy_locks=true the directory /tmp/balena is {'there' if there else 'not there, so that taking the lock fails with ENOENT'}",
)
