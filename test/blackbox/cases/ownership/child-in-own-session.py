#!/usr/bin/env python3
# A worker has its own session, as in PostgreSQL, and the daemon is killed. The worker must end with the lease.
# needs: root ip


from _owner import expect_failover, start_owner
from partition_harness import program

net, _ = start_owner(program("db", "setsid -w %(here)s/pulse.py db", stopwaitsecs=1, killasgroup="true"))
net["n2"].kill(children=False)
expect_failover(net, "the death of the daemon")
