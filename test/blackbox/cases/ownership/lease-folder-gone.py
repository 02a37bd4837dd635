#!/usr/bin/env python3
# The folder of a lease is removed. The daemon must create it again, and the process must keep running.
# needs: root ip
import os
import re
import shutil
import time

from _owner import end, start_owner
from partition_harness import pulse

net, run = start_owner(pulse("db", autorestart="true"))
with open("/proc/%d/environ" % run.pid) as f:
    lease_file = re.search("SUPVISORS_LEASE_FILE=([^\0]+)", f.read())[1]
shutil.rmtree(os.path.dirname(lease_file), ignore_errors=True)
time.sleep(7)
pids = [r.pid for r in net.running("db")]
end(pids == [run.pid] and os.path.exists(lease_file), "db had the pid %d, and now has %s" % (run.pid, pids))
