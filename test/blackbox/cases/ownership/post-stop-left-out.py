#!/usr/bin/env python3
# The daemon is killed, the watchdog ends the process, and the daemon comes back. post_stop must run then.
# needs: root ip
import os

from _owner import end, start_owner, within
from harness import PATIENCE
from partition_harness import pulse

net, _ = start_owner(pulse("db", pre_start="/usr/bin/touch %(here)s/mounted", post_stop="/bin/rm %(here)s/mounted"))
node = net["n2"]
node.kill(children=False)
net.wait_run("db", ["n3", "n1"])
node.start()
net.wait_operation()
gone = within(PATIENCE, lambda: not os.path.exists(os.path.join(node.dir, "mounted")))
end(gone, "post_stop has %s on the former owner" % ("run" if gone else "never run"))
