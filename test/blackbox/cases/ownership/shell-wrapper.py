#!/usr/bin/env python3
# The command is a shell that does not exec, and its node is cut off. The real program must end with the lease.
# needs: root ip


from _owner import expect_failover, start_owner
from partition_harness import program

net, _ = start_owner(program("db", '/bin/sh -c "%(here)s/pulse.py db; echo over"', stopwaitsecs=1))
net.cut(["n2"])
expect_failover(net, "a cut")
