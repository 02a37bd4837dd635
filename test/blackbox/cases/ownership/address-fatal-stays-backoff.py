#!/usr/bin/env python3
# A program is FATAL because its address cannot be added. The cluster must see that.
# needs: root ip


from _owner import expect_fatal
from partition_harness import pulse

expect_fatal(pulse("db", startretries=1, address="10.99.0.1/24"))
