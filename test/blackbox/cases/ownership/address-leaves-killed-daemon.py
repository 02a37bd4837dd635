#!/usr/bin/env python3
# Only the daemon is killed on the host that runs a program with an address and no lease. The address must leave that
# host with the program, or the successor could never start.
# needs: root ip
from _owner import end, holders, rule, within
from harness import PATIENCE
from partition_harness import Net, pulse

net = Net(programs=pulse("db", address="10.77.0.50/24"), rules=rule(policy="KEEP"))
net.wait_run("db", ["n2"])
within(PATIENCE, lambda: "RUNNING" in net["n2"].ctl("status", "db")[1])
net["n2"].kill(children=False)
has_moved = within(PATIENCE, lambda: holders(net, "10.77.0.50") == ["n3"])
end(has_moved, "the address is on %s" % (holders(net, "10.77.0.50") or "no node"))
